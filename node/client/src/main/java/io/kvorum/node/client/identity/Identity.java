package io.kvorum.node.client.identity;

import java.util.Locale;
import java.util.Set;

/// What a server says about itself.
///
/// @param hosts the hosts of its advertised URLs, in lower case; empty if it does not tell them
public record Identity(long clusterId, long memberId, Set<String> hosts) {

  /// A server that does not tell who it is, such as some proxies.
  static final Identity UNKNOWN = new Identity(0, 0, Set.of());

  public Identity {
    hosts = Set.copyOf(hosts);
  }

  /// Whether it advertises this host. Either name may lack domains that a search list supplies.
  public boolean advertises(String host) {
    String name = host.toLowerCase(Locale.ROOT) + ".";
    return hosts.stream()
        .anyMatch(own -> name.startsWith(own + ".") || (own + ".").startsWith(name));
  }
}
