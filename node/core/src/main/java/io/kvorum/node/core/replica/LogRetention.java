package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Status.PeerStatus;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Decides which applied entries the log keeps for other members.
///
/// A member that got a snapshot needs all entries after it, until it has caught up. If they were
/// released when the transfer ends, a member that joins under load would fetch snapshots for ever.
public final class LogRetention {
  private final long catchUpEntries;
  private final PeerSender outbox;

  /// The index of the snapshot of each member that has not caught up since.
  private final Map<MemberId, Long> snapshots = new TreeMap<>();

  /// For each purpose, the index up to which the log has no room.
  ///
  /// @param recent for the last entries, which every member keeps
  /// @param lagging for a follower that is slow or absent
  /// @param afterSnapshot for a follower that catches up from a snapshot
  public record Excess(long recent, long lagging, long afterSnapshot) {
    /// A small state on a large disk. Its snapshot is cheap enough for a lagging follower.
    public static final Excess SMALL_STATE = new Excess(0, Long.MAX_VALUE, 0);
  }

  LogRetention(long catchUpEntries, PeerSender outbox) {
    this.catchUpEntries = catchUpEntries;
    this.outbox = outbox;
  }

  void snapshotOpened(MemberId reader, long index) {
    snapshots.put(reader, index);
  }

  /// The index up to which no entry is kept. A follower whose entries do not all fit keeps none.
  ///
  /// @param followers empty unless this member leads
  long releasable(long applied, Excess excess, List<PeerStatus> followers) {
    long old = Math.max(applied - catchUpEntries, Math.min(applied, excess.recent()));
    long index = old;
    for (PeerStatus peer : followers) {
      long has = Math.max(peer.match(), snapshots.getOrDefault(peer.id(), 0L));
      if (peer.match() >= Math.max(has, old)) {
        snapshots.remove(peer.id());
      }
      boolean catchesUp =
          snapshots.containsKey(peer.id())
              && (peer.active() || outbox.transfersSnapshotTo(peer.id()));
      if (has >= (catchesUp ? excess.afterSnapshot() : excess.lagging())) {
        index = Math.min(index, has);
      }
    }
    return index;
  }
}
