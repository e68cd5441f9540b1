package io.kvorum.operator.plan;

import org.jspecify.annotations.Nullable;

/// An entry of the store's member list, with the member this operator has a record of, if it has
/// one; if not, somebody else added it and only they take it away.
record ListedMember(MemberListEntry entry, @Nullable ObservedMember member) {

  MemberHealth health() {
    return member == null ? entry.health() : member.health();
  }

  String zone() {
    return member == null ? "" : member.zone();
  }

  /// Whether the Service leads clients to it. A sidecar can keep a member that is well from that.
  boolean ready() {
    return member != null && member.pod() instanceof PodState.Present pod && pod.ready();
  }

  String name() {
    if (member != null) {
      return member.name();
    }
    return entry.name().isEmpty() ? entry.id() : entry.name();
  }

  /// It answers itself, sees a leader, and knows the role the list gives it. Another may answer in
  /// its place: one that has got the address of a Pod that is gone, while the cache still shows it.
  boolean healthy() {
    return health() instanceof MemberHealth.Up up
        && up.memberId().equals(entry.id())
        && !up.leaderId().isEmpty()
        && up.learner() == entry.learner();
  }
}
