package io.kvorum.operator.model;

import org.jspecify.annotations.Nullable;

/// An entry of the store's member list, joined with the operator's own member. `member` is null if
/// someone else added the entry; the operator never removes those.
public record ListedMember(MemberListEntry entry, @Nullable ObservedMember member) {

  public MemberHealth health() {
    return member == null ? entry.health() : member.health();
  }

  public String zone() {
    return member == null ? "" : member.zone();
  }

  /// Whether the Service routes clients to it. A failing sidecar can prevent that for a healthy
  /// member.
  public boolean ready() {
    return member != null && member.pod() instanceof PodState.Present pod && pod.ready();
  }

  public String name() {
    if (member != null) {
      return member.name();
    }
    return entry.name().isEmpty() ? entry.id() : entry.name();
  }

  /// Whether it responds with its own ID, has a leader, and agrees with the list about its role.
  /// The ID matters because another member may have taken over the IP address of a deleted Pod.
  public boolean healthy() {
    return health() instanceof MemberHealth.Up up
        && up.memberId().equals(entry.id())
        && !up.leaderId().isEmpty()
        && up.learner() == entry.learner();
  }

  public boolean degraded() {
    return member != null && member.isDegraded();
  }
}
