package io.kvorum.node.backup.save;

import io.kvorum.node.backup.catalog.BackupManifest;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Which leaders wrote a store's log. Old or cloned volumes must elect a leader, so their epochs
/// differ from the original's from that index on.
///
/// @param epochs oldest first; empty for etcd, which records none
/// @param appliedIndex where the newest epoch ends so far
public record EpochHistory(List<Start> epochs, long appliedIndex) {

  public static final EpochHistory NONE = new EpochHistory(List.of(), 0);

  /// The beginning of an epoch.
  public record Start(long id, long firstIndex) {}

  /// The end of the log, as a manifest records it. Null without epochs.
  BackupManifest.@Nullable Position end() {
    return epochs.isEmpty()
        ? null
        : new BackupManifest.Position(Long.toHexString(epochs.getLast().id()), appliedIndex);
  }

  /// Whether the log has all entries up to a position: it has that epoch, lasting to that index.
  Continuity continuity(BackupManifest.@Nullable Position position) {
    if (position == null || epochs.isEmpty()) {
      return Continuity.UNRECORDED;
    }
    long lastIndex = appliedIndex;
    for (Start epoch : epochs.reversed()) {
      if (Long.toHexString(epoch.id()).equals(position.epoch())) {
        return position.index() <= lastIndex ? Continuity.CONTINUES : Continuity.ENDED_EARLIER;
      }
      lastIndex = epoch.firstIndex() - 1;
    }
    return Continuity.UNKNOWN_EPOCH;
  }

  /// How a log relates to a position.
  enum Continuity {
    CONTINUES,
    ENDED_EARLIER,
    /// The log has forked before that epoch, or it began with a restore.
    UNKNOWN_EPOCH,
    /// One of the two is etcd's.
    UNRECORDED
  }

  /// Compares the store with a backup. Its keys are compared only where epochs cannot tell.
  ///
  /// @param isByHand whether the timeline has no writer. A store that was restored with the same
  ///   cluster ID may go on there.
  /// @param marks compares a snapshot of the store with the backup's last changes
  Lineage.Relation compare(
      BackupManifest backup, boolean isByHand, Supplier<Lineage.Relation> marks) {
    return switch (continuity(backup.store().position())) {
      case CONTINUES -> Lineage.Relation.MATCHES;
      case ENDED_EARLIER -> Lineage.Relation.FORKED;
      case UNKNOWN_EPOCH ->
          isByHand && marks.get() == Lineage.Relation.MATCHES
              ? Lineage.Relation.MATCHES
              : Lineage.Relation.FORKED;
      case UNRECORDED -> marks.get();
    };
  }
}
