package io.kvorum.node.server.cluster.discovery;

import io.kvorum.node.config.Url;
import java.util.List;

/// A member that takes part in discovery.
///
/// @param id in hexadecimal
public record DiscoveredMember(String id, String name, List<Url> peerUrls) {
  public DiscoveredMember {
    peerUrls = List.copyOf(peerUrls);
  }

  /// The registered value: `name=peerURL` for each URL, joined by commas.
  public String value() {
    return String.join(",", peerUrls.stream().map(url -> name + "=" + url.text()).toList());
  }
}
