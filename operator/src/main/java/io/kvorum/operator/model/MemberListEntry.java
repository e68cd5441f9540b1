package io.kvorum.operator.model;

import org.jspecify.annotations.Nullable;

/// An entry of the store's member list. `health` is the response from its client URL, and is used
/// only for members that the operator did not add.

public record MemberListEntry(
    String id,
    String name,
    String peerUrl,
    boolean learner,
    MemberHealth health,
    @Nullable SnapshotProgress snapshot) {
  /// A member that fetches no snapshot.
  public MemberListEntry(
      String id, String name, String peerUrl, boolean learner, MemberHealth health) {
    this(id, name, peerUrl, learner, health, null);
  }
}
