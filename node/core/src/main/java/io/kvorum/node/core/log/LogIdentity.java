package io.kvorum.node.core.log;

/// The cluster and member that own a log. Every segment header records it.
public record LogIdentity(long clusterId, long memberId) {

  @Override
  public String toString() {
    return "cluster %016x member %016x".formatted(clusterId, memberId);
  }
}
