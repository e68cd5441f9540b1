package io.kvorum.node.config;

import java.time.Duration;

/// The settings of the v2 proxy, which forwards HTTP requests to a cluster's members.
///
/// @param fallback whether a node becomes a proxy if discovery finds the cluster full
/// @param failureWait how long a failed member is skipped
/// @param refreshInterval how often the member list is refreshed
/// @param dialTimeout the timeout for connecting to a member
/// @param readTimeout the timeout for a member's response headers; zero for none
public record V2ProxyConfig(
    Mode mode,
    boolean fallback,
    Duration failureWait,
    Duration refreshInterval,
    Duration dialTimeout,
    Duration readTimeout) {

  /// Which requests are forwarded.
  public enum Mode {
    OFF,
    READONLY,
    ON
  }
}
