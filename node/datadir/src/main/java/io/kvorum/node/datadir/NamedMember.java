package io.kvorum.node.datadir;

import java.util.List;

/// A member as listed in the initial cluster or by a running cluster.
public record NamedMember(long memberId, String name, List<String> peerUrls, boolean learner) {
  public NamedMember {
    peerUrls = List.copyOf(peerUrls);
  }
}
