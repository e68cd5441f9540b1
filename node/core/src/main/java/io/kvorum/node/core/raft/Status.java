package io.kvorum.node.core.raft;

import java.util.List;

/// A member's Raft state at one moment, for status calls, metrics and membership rules.
///
/// @param issuedIndex the index up to which the current log was issued to the log stage
/// @param syncedIndex the index up to which it is known to be durable
/// @param transferTarget the target of a leadership transfer, or [MemberId#NONE]
/// @param unsyncedTicks how long the oldest Ready has waited for its sync; 0 if none is waiting
/// @param peers the leader's view of the other members; empty on any other member
public record Status(
    MemberId self,
    Leadership leadership,
    Membership membership,
    long lastIndex,
    long issuedIndex,
    long syncedIndex,
    long commit,
    long applied,
    MemberId transferTarget,
    int unsyncedTicks,
    List<PeerStatus> peers) {

  /// A follower's replication progress.
  ///
  /// @param match the highest index known to be on its disk
  /// @param active whether it was heard in the current or the last check-quorum interval
  public record PeerStatus(
      MemberId id, boolean learner, long match, long next, State state, boolean active) {}

  /// How the leader replicates to a follower.
  public enum State {
    PROBING,
    REPLICATING,
    SNAPSHOTTING
  }
}
