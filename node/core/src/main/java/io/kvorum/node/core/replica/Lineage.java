package io.kvorum.node.core.replica;

import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.raft.MemberId;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Where a member's data comes from: the state on which its log began, and the leaders that wrote
/// that log. Members exchange no message unless their lineages fit.
///
/// Raft takes two entries with the same term and index for the same, on the same state. That holds
/// only while every member keeps its data directory. The IDs of cluster and members do not tell,
/// because they derive from the flags. So the origin tells apart what was restored from different
/// backups, and the random IDs of the epochs tell apart what went on from the same state twice.
///
/// @param epochs the last epochs of the log, oldest first; some may not be committed
/// @param committed an index that is known to be committed; 0 for a member without a state
public record Lineage(StateOrigin origin, List<LogEpoch> epochs, long committed) {

  /// A joining member before its first snapshot. It fits any other.
  public static final Lineage NONE = new Lineage(StateOrigin.EMPTY, List.of(), 0);

  /// How many epochs a peer is told. Of two members, the one that is further ahead finds the
  /// other's among all of its own.
  private static final int TOLD_EPOCHS = 8;

  public Lineage {
    epochs = List.copyOf(epochs);
  }

  /// An [Epoch] with its term.
  ///
  /// @param term 0 if the log was compacted before the member could look it up
  public record LogEpoch(long id, long firstIndex, long term) {}

  /// The lineage of a state, without the log that follows it.
  public static Lineage of(ReadView view) {
    return new Lineage(
        StateOrigin.read(view),
        view.archive().epochs().stream()
            .map(epoch -> new LogEpoch(epoch.id(), epoch.firstIndex(), 0))
            .toList(),
        view.appliedIndex());
  }

  /// The part that is sent to peers.
  public Lineage recent() {
    int from = Math.max(0, epochs.size() - TOLD_EPOCHS);
    return new Lineage(origin, epochs.subList(from, epochs.size()), committed);
  }

  Lineage committedUpTo(long index) {
    return new Lineage(origin, epochs, index);
  }

  /// Says why two members cannot be of one history, if they cannot. No crash, partition or delay
  /// leads to that, and it holds however old either lineage is.
  public Optional<String> conflict(MemberId self, MemberId peer, Lineage theirs) {
    if (committed == 0 || theirs.committed == 0 || endsLike(theirs)) {
      return Optional.empty();
    }
    if (!origin.equals(theirs.origin)) {
      return Optional.of(
          "the members %s and %s hold different data: %s began with %s, and %s with %s"
              .formatted(self, peer, self, origin, peer, theirs.origin));
    }
    return differsAt(Math.min(committed, theirs.committed), theirs) || hasTwoLeadersInATerm(theirs)
        ? Optional.of(
            "the members %s and %s hold different data: both began with %s, but they have gone on separately"
                .formatted(self, peer, origin))
        : Optional.empty();
  }

  /// Whether one leader wrote the end of both logs. Then one log is a prefix of the other.
  boolean endsLike(Lineage theirs) {
    return !epochs.isEmpty()
        && !theirs.epochs.isEmpty()
        && epochs.getLast().id() == theirs.epochs.getLast().id();
  }

  /// Whether the peer's log is that of a leader of this term or a later one, which lacks entries
  /// that are committed here. Members that have lost those entries have elected it, and its first
  /// commit will be a [#conflict]. Until then nothing is proved: this member may have learned of a
  /// commit before it learned of the term, and the leader may just be deposed.
  boolean isContradictedBy(Lineage theirs, long term) {
    return !theirs.epochs.isEmpty()
        && theirs.epochs.getLast().term() >= term
        && differsAt(committed, theirs);
  }

  private boolean differsAt(long index, Lineage theirs) {
    LogEpoch own = epochAt(index);
    LogEpoch other = theirs.epochAt(index);
    return own != null && other != null && own.id() != other.id();
  }

  /// Returns null if the epoch is too old to be listed.
  private @Nullable LogEpoch epochAt(long index) {
    for (LogEpoch epoch : epochs.reversed()) {
      if (epoch.firstIndex() <= index) {
        return epoch;
      }
    }
    return null;
  }

  /// Raft would take the entries of one of them for the other's, even if they are not committed.
  private boolean hasTwoLeadersInATerm(Lineage theirs) {
    for (LogEpoch other : theirs.epochs) {
      for (LogEpoch own : epochs) {
        if (own.term() != 0 && own.term() == other.term() && own.id() != other.id()) {
          return true;
        }
      }
    }
    return false;
  }
}
