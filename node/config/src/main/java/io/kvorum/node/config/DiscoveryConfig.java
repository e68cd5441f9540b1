package io.kvorum.node.config;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// How the initial members find each other without `--initial-cluster`.
public sealed interface DiscoveryConfig {

  /// Discovery through a v2 API URL, which is also the token that member ids derive from.
  ///
  /// @param proxy the HTTP proxy for reaching it
  record Http(URI url, Optional<URI> proxy) implements DiscoveryConfig {}

  /// Discovery through v3 API keys in a running cluster.
  ///
  /// @param token the token that members register under and derive their ids from
  /// @param endpoints members of that cluster; `https` means TLS
  record Registry(
      String token, List<Url> endpoints, Timeouts timeouts, Tls tls, Credentials credentials)
      implements DiscoveryConfig {
    public Registry {
      endpoints = List.copyOf(endpoints);
    }
  }

  /// Discovery through a domain's SRV records.
  ///
  /// @param suffix appended to the service names, if not empty
  record Dns(String domain, String suffix) implements DiscoveryConfig {}

  /// The timeouts for the discovery cluster. A zero keep-alive disables pings.
  record Timeouts(
      Duration dial, Duration request, Duration keepAliveTime, Duration keepAliveTimeout) {}

  /// The client's TLS files. An empty path means none.
  record Tls(String certificate, String key, String authorities, boolean trustsAll) {}

  /// The login for the discovery cluster. An empty user means none.
  record Credentials(String user, String password) {

    @Override
    public String toString() {
      return "Credentials[user=" + user + "]";
    }
  }
}
