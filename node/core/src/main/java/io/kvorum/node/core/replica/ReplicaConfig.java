package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;

/// The settings of a replica. Times are ticks.
///
/// @param tickMillis the length of a tick
/// @param requestTicks how long a request may wait
/// @param electionTicks shortest election timeout
/// @param hastensFirstElection whether a newly started member that reaches a majority shortens its
///   first election timeout
/// @param healthTicks how long a connection must have lasted to count as healthy
/// @param maxPendingRequests the most pending requests
/// @param maxPendingBytes the limit for their total size
/// @param maxUnapplied entries that may be committed and not yet applied before requests are
///   rejected
/// @param maxLearners learners the cluster may have
/// @param strictReconfiguration whether dangerous membership changes are rejected
/// @param catchUpEntries entries kept in the log before the applied index, for slow followers
/// @param busyAppends a leader that sends this many appends in a tick lets commits wait for the
///   next append
public record ReplicaConfig(
    MemberId self,
    int tickMillis,
    int requestTicks,
    int electionTicks,
    boolean hastensFirstElection,
    int healthTicks,
    int maxPendingRequests,
    long maxPendingBytes,
    int maxUnapplied,
    int maxLearners,
    boolean strictReconfiguration,
    int catchUpEntries,
    int busyAppends) {}
