package io.kvorum.node.core.raft;

/// The leader's replication state for one follower.
sealed interface Progress {
  /// The index of the first entry not yet sent.
  long next();

  /// The match point is unknown, so the leader sends one append at a time.
  ///
  /// @param awaitingReply whether an append is in flight; a heartbeat reply clears this, in case
  ///   the append was lost
  record Probing(long next, boolean awaitingReply) implements Progress {}

  /// The logs agree: entries are sent as they come, without waiting for replies.
  record Replicating(long next, Inflights inFlight) implements Progress {}

  /// The follower needs compacted entries, so a snapshot is being sent. Appends pause until the
  /// driver reports the result.
  record Snapshotting(long snapshotIndex) implements Progress {
    @Override
    public long next() {
      return snapshotIndex + 1;
    }
  }
}
