package io.kvorum.node.config;

import io.kvorum.node.net.http.BrowserGuard;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The configuration of a gRPC proxy or a TCP gateway.
public sealed interface ProxyConfig {

  /// Where to find the members: in a list, or in a domain's SRV records.
  ///
  /// @param domain if empty, the list is used
  /// @param suffix appended to the service names, if not empty
  /// @param insecure whether to accept members that DNS lists without TLS
  record Members(List<Endpoint> listed, String domain, String suffix, boolean insecure) {
    public Members {
      listed = List.copyOf(listed);
    }
  }

  /// A TCP gateway.
  ///
  /// @param authorities the CA file for members found by DNS; empty for the JVM's trust store
  record Gateway(Endpoint listen, Members members, String authorities, Duration retryDelay)
      implements ProxyConfig {}

  /// A gRPC proxy.
  ///
  /// @param advertised its address for clients; if empty, it is not in the member list
  /// @param registration where it registers, if it does
  /// @param namespace the prefix of every key
  /// @param syncInterval how often it refreshes the member list; zero for never
  /// @param dataDir the directory for its self-signed certificate
  record GrpcProxy(
      Endpoint listen,
      List<Url> metrics,
      Members members,
      String advertised,
      Optional<Registration> registration,
      String namespace,
      Duration syncInterval,
      Dialling dialling,
      int maxRequestBytes,
      NodeConfig.Calls calls,
      TlsFiles tls,
      BrowserGuard guard,
      String dataDir,
      boolean debug)
      implements ProxyConfig {
    public GrpcProxy {
      metrics = List.copyOf(metrics);
    }
  }

  /// A key under which proxies register, and how long a registration outlives its proxy.
  record Registration(String prefix, long ttlSeconds) {}

  /// The settings for connections to members. A zero keep-alive disables pings.
  record Dialling(
      DiscoveryConfig.Tls tls,
      int maxAnswerBytes,
      Duration keepAliveTime,
      Duration keepAliveTimeout,
      boolean pingsWithoutCalls) {}
}
