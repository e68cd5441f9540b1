package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;

/// The settings of a replica.
///
/// @param catchUpEntries entries kept in the log before the applied index, for slow followers
public record ReplicaConfig(
    MemberId self,
    Timing timing,
    Backlog backlog,
    Reconfiguration reconfiguration,
    int catchUpEntries) {

  /// The replica's times, in ticks.
  ///
  /// @param tickMillis the length of a tick
  /// @param requestTicks how long a request may wait
  /// @param electionTicks shortest election timeout
  /// @param hastensFirstElection whether a newly started member that reaches a majority shortens
  ///   its first election timeout
  /// @param healthTicks how long a connection must have lasted to count as healthy
  /// @param busyAppends a leader that sends this many appends in a tick lets commits wait for the
  ///   next append
  public record Timing(
      int tickMillis,
      int requestTicks,
      int electionTicks,
      boolean hastensFirstElection,
      int healthTicks,
      int busyAppends) {}

  /// The limits beyond which requests are rejected.
  ///
  /// @param maxPendingRequests the most pending requests
  /// @param maxPendingBytes the limit for their total size
  /// @param maxUnapplied entries that may be committed and not yet applied
  public record Backlog(int maxPendingRequests, long maxPendingBytes, int maxUnapplied) {}

  /// The rules for changes of the members.
  ///
  /// @param maxLearners learners the cluster may have
  /// @param isStrict whether dangerous changes are rejected
  public record Reconfiguration(int maxLearners, boolean isStrict) {}
}
