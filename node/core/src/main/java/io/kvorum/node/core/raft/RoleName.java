package io.kvorum.node.core.raft;

/// The name of a member's current role, for status reports.
public enum RoleName {
  /// Receives the log, and votes.
  FOLLOWER,
  /// Receives the log.
  LEARNER,
  /// Asks whether an election could be won.
  PRE_CANDIDATE,
  /// Asks for votes.
  CANDIDATE,
  /// Appends to the log and replicates it.
  LEADER
}
