package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.ArchiveRows;
import io.kvorum.node.core.kv.store.ChangePosition;
import io.kvorum.node.core.kv.store.CompactionProgress;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Frees the disk space of compacted versions, in bounded steps alongside `apply`. No answer and no
/// size depends on it. Not thread-safe. Its progress is stored and survives a restart.
///
/// A pass scans the changes since the last one. Each names the version that it replaced, so nothing
/// is looked up, and the deleted rows lie together. A deletion also removes itself, unless it is
/// exactly at the target: a watch that starts there still needs it.
///
/// A hold only makes the pass stop early.
public final class Compaction {
  private final KvStore store;
  private final LongSupplier freeBytes;
  private final Consumer<Hold> onBroken;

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

  /// The cost of all versions ever removed, once the running pass has ended.
  public long removedBytes() {
    return CompactionProgress.read(store.latest()).bytes();
  }

  /// Visits up to `maxChanges` changes and deletes the versions that they made obsolete. Returns
  /// true if more remain.
  public boolean step(int maxChanges) {
    try (KvStore.Snapshot snapshot = store.snapshot()) {
      var broken = new ArrayList<Hold>();
      KvStore.Batch batch = store.newBatch();
      CompactionProgress stored = CompactionProgress.read(snapshot);
      CompactionProgress next = plan(snapshot, stored, broken);
      if (next.isInProgress()) {
        next = plan(snapshot, remove(snapshot, next, maxChanges, batch), broken);
      }
      if (!next.equals(stored)) {
        next.write(batch);
        store.write(batch);
      }
      broken.forEach(onBroken);
      return next.isInProgress();
    }
  }

  /// Chooses the next target, unless a pass is running: the compact revision, or the start of the
  /// oldest hold that keeps no more than it may.
  private CompactionProgress plan(
      KvStore.Reader reader, CompactionProgress last, List<Hold> broken) {
    if (last.isInProgress()) {
      return last;
    }
    AppliedState state = AppliedState.read(reader);
    long compacted = state.compactRevision();
    long firstIntact = Math.max(last.firstIntact(), compacted);
    long target = compacted;
    long held = 0;
    for (Hold hold :
        ArchiveRows.holds(reader).stream()
            .filter(each -> last.isIntact(each) && each.firstRevision() <= compacted)
            .sorted(
                Comparator.comparingLong(Hold::firstRevision)
                    .thenComparingLong(each -> -each.maxBytes()))
            .toList()) {
      long stop = Math.max(last.removed(), hold.firstRevision());
      long bytes =
          state
              .sizes()
              .compacted()
              .minus(HistoryWalk.compactedAt(reader, stop, state.sizes().obsolete()))
              .cost();
      if (bytes <= Math.max(0, Math.min(hold.maxBytes(), freeBytes.getAsLong()))) {
        firstIntact = hold.firstRevision();
        target = stop;
        held = bytes;
        break;
      }
      broken.add(hold);
      firstIntact = Math.max(firstIntact, hold.firstRevision() + 1);
    }
    return new CompactionProgress(
        target == last.removed() ? compacted : last.finished(),
        last.removed(),
        target,
        last.next(),
        firstIntact,
        state.sizes().compacted().cost() - held,
        held);
  }

  private static CompactionProgress remove(
      KvStore.Reader reader, CompactionProgress pass, int maxChanges, KvStore.Batch batch) {
    CompactionProgress next = pass.done();
    try (HistoryWalk change = HistoryWalk.from(reader, pass.next().main(), pass.next().sub())) {
      for (int steps = 0;
          change.next() && change.main() <= pass.target();
          steps += change.steps()) {
        if (steps >= maxChanges) {
          next = pass.at(new ChangePosition(change.main(), change.sub()));
          break;
        }
        remove(change, pass, batch);
      }
    }
    // The sample of the revision before the first stays: it says when that state was reached.
    try (KvStore.Cursor notes =
        ArchiveRows.samples(
            reader,
            next.isInProgress() ? Math.max(0, pass.next().main() - 1) : 0,
            next.next().main() - 1)) {
      while (notes.next()) {
        batch.delete(Space.META, notes.key());
      }
    }
    return next;
  }

  private static void remove(HistoryWalk change, CompactionProgress pass, KvStore.Batch batch) {
    ChangePosition replaced = change.replaced();
    if (replaced != null && change.main() > pass.removed()) {
      batch.delete(Space.HISTORY, Rows.historyKey(replaced.main(), replaced.sub()));
      if (change.movesTrail()) {
        batch.delete(Space.VERSIONS, Rows.versionKey(change.key(), change.main(), change.sub()));
      }
    }
    if (change.isDeletion() && change.main() < pass.target()) {
      batch.delete(Space.HISTORY, Rows.historyKey(change.main(), change.sub()));
    }
  }
}
