package io.kvorum.node.core.replica;

import io.kvorum.node.core.kv.model.Outcome;

/// The result of a [Request].
public sealed interface Answer {
  /// The command was applied on this member.
  record Applied(Outcome outcome) implements Answer {}

  /// The state is fresh enough to read.
  record ReadReady() implements Answer {}

  /// The membership change took effect.
  record MembersChanged(Cluster cluster) implements Answer {}

  /// The target is now the leader.
  record LeadershipMoved() implements Answer {}

  /// The request had no effect, or its effect is unknown.
  sealed interface Rejected extends Answer {}

  /// Not proposed, because too many requests are pending.
  record TooManyRequests() implements Rejected {}

  /// Not proposed, because there was no leader before the deadline.
  record NeverProposed() implements Rejected {}

  /// The deadline passed; it may still take effect.
  record TimedOut(Cause cause) implements Rejected {}

  /// The likely cause of a timeout.
  enum Cause {
    UNKNOWN,
    /// The leader failed at about the time of the request.
    LEADER_FAILED,
    /// The connection to the leader, or a leader's to its quorum, broke.
    CONNECTION_LOST
  }

  /// This member is not the leader, or not in the requested term.
  record NotLeader() implements Rejected {}

  /// The target cannot become the leader.
  record BadTransferee() implements Rejected {}

  /// The target did not become the leader before the deadline.
  record TransferTimedOut() implements Rejected {}

  /// The membership change is against the rules.
  record MembershipRejected(MembershipRejection reason) implements Rejected {}

  /// This member is stopping.
  record Stopped() implements Rejected {}
}
