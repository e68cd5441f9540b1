package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.HistoryRow;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Deletes the versions that the compact revision has made invisible, in bounded steps alongside
/// `apply`. Not thread-safe. Its progress is stored and survives a restart.
///
/// A pass visits the changes between the previous compact revision and the new one, so its cost
/// depends on the number of writes, not of keys. Each change removes the version that it replaced.
/// A deletion also removes itself, unless it is exactly at the compact revision: a watch that
/// starts there still needs it, so the next pass removes it.
///
/// Older versions of a key are never removed later than newer ones, so an older version never
/// becomes visible again.
///
/// Versions that a hold covers are set aside instead of dropped, see [HoldStep].
public final class Compaction {

  /// A step ends when it has set this much aside for holds.
  private static final int MAX_STEP_BYTES = 4 << 20;

  private final KvStore store;
  private final LongSupplier freeBytes;
  private final Consumer<Hold> onBroken;
  private long droppedHeldBytes;

  public Compaction(KvStore store) {
    this(store, () -> Long.MAX_VALUE, _ -> {});
  }

  /// Creates a compaction that also breaks a hold that keeps more than the disk has free.
  ///
  /// @param onBroken told of each hold that this member gives up
  public Compaction(KvStore store, LongSupplier freeBytes, Consumer<Hold> onBroken) {
    this.store = store;
    this.freeBytes = freeBytes;
    this.onBroken = onBroken;
  }

  /// The compact revision up to which deletion is complete. A physical compaction waits for it.
  public long finishedRevision() {
    return CompactionProgress.read(store.latest()).finished();
  }

  /// The cost of all versions ever removed, see [ReadView#bytesInUse].
  public long removedBytes() {
    return CompactionProgress.read(store.latest()).bytes();
  }

  /// The size of the held rows that this object has deleted.
  public long droppedHeldBytes() {
    return droppedHeldBytes;
  }

  /// Visits up to `maxChanges` changes and deletes the versions that they made obsolete. Returns
  /// true if more remain. After the last step, the apply stage should publish a new view to show
  /// the smaller `bytesInUse`.
  public boolean step(int maxChanges) {
    try (KvStore.Snapshot snapshot = store.snapshot()) {
      long compactRevision = AppliedState.read(snapshot).compactRevision();
      CompactionProgress stored = CompactionProgress.read(snapshot);
      CompactionProgress removal = stored;
      if (!removal.isInProgress() && compactRevision > removal.finished()) {
        removal = removal.towards(compactRevision);
      }
      KvStore.Batch batch = store.newBatch();
      var held = new HoldStep(snapshot, batch, removal.target(), freeBytes);
      boolean isTrimming = held.trim(maxChanges);
      droppedHeldBytes += held.droppedBytes();
      List<Hold> broken = !isTrimming && held.isOverBound() ? held.breakOldest() : List.of();
      boolean isBusyWithHolds = isTrimming || !broken.isEmpty();
      if (!isBusyWithHolds && removal.isInProgress()) {
        removal = new Step(snapshot, batch, removal, held).run(maxChanges);
      }
      if (held.maybeWriteProgress() || !removal.equals(stored)) {
        removal.write(batch);
        store.write(batch);
      }
      broken.forEach(onBroken);
      return isBusyWithHolds
          || held.hasChangedBytes()
          || held.isOverBound()
          || compactRevision > removal.finished();
    }
  }

  /// One step over a snapshot, whose removals are collected in a batch.
  private static final class Step {

    private final KvStore.Snapshot snapshot;
    private final KvStore.Batch batch;
    private final CompactionProgress removal;
    private final HoldStep held;
    private long bytes;

    Step(
        KvStore.Snapshot snapshot, KvStore.Batch batch, CompactionProgress removal, HoldStep held) {
      this.snapshot = snapshot;
      this.batch = batch;
      this.removal = removal;
      this.held = held;
    }

    CompactionProgress run(int maxChanges) {
      byte[] from = Rows.historyKey(removal.main(), removal.sub());
      byte[] to = Rows.historyKey(removal.target() + 1, 0);
      try (KvStore.Cursor history = snapshot.cursor(Space.HISTORY, from, to);
          KvStore.Cursor rows = snapshot.cursor(Space.VERSIONS, Rows.NOTHING, null)) {
        for (int looked = 0; history.next(); looked++) {
          HistoryRow change = Rows.history(history.key(), history.value());
          if (looked == maxChanges || held.isOverBound() || batch.sizeBytes() > MAX_STEP_BYTES) {
            return removal.at(change.main(), change.sub(), bytes);
          }
          remove(change, rows);
        }
      }
      return removal.done(bytes);
    }

    private void remove(HistoryRow change, KvStore.Cursor rows) {
      boolean replaces =
          switch (change.kind()) {
            case CREATE -> false;
            case UPDATE, DELETE -> change.main() > removal.finished();
          };
      if (replaces) {
        removeReplaced(change, rows);
      }
      if (change.kind() == HistoryRow.Kind.DELETE && change.main() < removal.target()) {
        held.maybeKeep(change.key(), change.main(), change.sub(), Rows.NOTHING);
        remove(change.key(), change.main(), change.sub(), 0);
      }
    }

    /// Removes the version just before the change. Earlier changes have removed the older ones.
    private void removeReplaced(HistoryRow change, KvStore.Cursor rows) {
      byte[] own = Rows.versionKey(change.key(), change.main(), change.sub());
      byte[] behind = Rows.versionsAfter(change.key());
      boolean found = rows.seek(own);
      if (found && Arrays.equals(rows.key(), own)) {
        found = rows.next();
      }
      if (found && Arrays.compareUnsigned(rows.key(), behind) < 0) {
        byte[] key = rows.key();
        byte[] row = rows.value();
        if (!Rows.isTombstone(row)) {
          StoredVersion older = Rows.version(row, Rows.versionMain(key), Rows.versionSub(key));
          held.maybeKeep(change.key(), older.mod(), older.sub(), row);
          remove(change.key(), older.mod(), older.sub(), older.value().length());
        }
      }
    }

    private void remove(Bytes key, long main, int sub, int valueBytes) {
      batch.delete(Space.VERSIONS, Rows.versionKey(key, main, sub));
      batch.delete(Space.HISTORY, Rows.historyKey(main, sub));
      bytes += Rows.cost(key, valueBytes);
    }
  }
}
