package io.kvorum.node.config;

import static io.kvorum.node.config.Flag.works;
import static io.kvorum.node.config.FlagGroup.CLUSTERING;
import static io.kvorum.node.config.FlagGroup.SECURITY;
import static io.kvorum.node.config.ValueType.TEXT;
import static io.kvorum.node.config.ValueType.duration;

import java.time.Duration;
import java.util.List;

/// The flags of `gateway start`.
final class GatewayFlags {

  static final Flag<Duration> RETRY_DELAY =
      works(
          "retry-delay",
          CLUSTERING,
          duration(Duration.ofMillis(1)),
          "1m0s",
          "Delay before a failed endpoint is tried again.");
  static final Flag<String> TRUSTED_CA_FILE =
      works(
          "trusted-ca-file",
          SECURITY,
          TEXT,
          "",
          "PEM file with the CA certificates that verify members found by DNS."
              + " Defaults to the JVM's trust store.");

  static final FlagList LIST =
      new FlagList(
          "gateway",
          "Forwards TCP connections to the members in turn, and skips failed members for a while.",
          List.of(
              UpstreamFlags.LISTEN_ADDR,
              UpstreamFlags.ENDPOINTS,
              UpstreamFlags.DISCOVERY_SRV,
              UpstreamFlags.DISCOVERY_SRV_NAME,
              UpstreamFlags.INSECURE_DISCOVERY,
              RETRY_DELAY,
              TRUSTED_CA_FILE));

  private GatewayFlags() {}
}
