package io.kvorum.crds;

/// A member's place in the cluster. An unreachable member is a voter that is down.
public enum MemberPhase implements ApiName {
  JOINING,
  LEARNER,
  VOTER,
  UNREACHABLE,
  REMOVED;

  /// Whether the member was a voter in the last member list that was read.
  public boolean votes() {
    return this == VOTER || this == UNREACHABLE;
  }
}
