package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.store.ArchiveRows;
import io.kvorum.node.core.kv.store.HoldProgress;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import java.util.List;
import java.util.function.LongSupplier;

/// What one step of a [Compaction] does for holds and for the revision clock.
///
/// A hold never delays the compaction. Instead, a version that it covers is moved to a row that
/// only `ReadView.changes` reads. Sizes, the quota, hashes and backups are thus the same with and
/// without holds.
///
/// All held rows count against the oldest hold: the others keep nothing that it does not keep.
final class HoldStep {
  private final KvStore.Reader reader;
  private final KvStore.Batch batch;
  private final HoldProgress before;
  private final List<Hold> holds;

  private final long target;
  private final long maxBytes;

  /// The first revision of the oldest intact hold, or the one after the target if that is lower.
  private long keptFrom;

  /// This field and the following ones make the next [HoldProgress].
  private long firstRevision;

  private long bytes;
  private long main;
  private int sub;
  private long firstNote;

  /// Prepares a step.
  ///
  /// @param target the compact revision that is being worked on, or the last finished one
  HoldStep(KvStore.Reader reader, KvStore.Batch batch, long target, LongSupplier freeBytes) {
    this.reader = reader;
    this.batch = batch;
    before = HoldProgress.read(reader);
    holds = ArchiveRows.holds(reader);
    this.target = target;
    giveUpBelow(before.firstRevision());
    bytes = before.bytes();
    main = before.main();
    sub = before.sub();
    firstNote = before.firstNote();
    long allowed = oldest().stream().mapToLong(Hold::maxBytes).max().orElse(0);
    maxBytes = allowed <= 0 ? 0 : Math.min(allowed, freeBytes.getAsLong());
  }

  /// The target itself stays readable without a hold, so a new hold may still start there.
  private void giveUpBelow(long revision) {
    keptFrom =
        holds.stream()
            .mapToLong(Hold::firstRevision)
            .filter(first -> first >= revision)
            .reduce(target + 1, Math::min);
    firstRevision = Math.max(revision, Math.min(keptFrom, target));
  }

  private List<Hold> oldest() {
    return holds.stream().filter(hold -> hold.firstRevision() == keptFrom).toList();
  }

  /// Deletes held rows and notes that nobody needs any more; true if there may be more.
  boolean trim(int maxRows) {
    return trimHeld(maxRows) || trimNotes(maxRows);
  }

  private boolean trimHeld(int maxRows) {
    if (bytes == 0) {
      return false;
    }
    int rows = 0;
    byte[] to = ArchiveRows.heldKey(keptFrom, 0);
    try (KvStore.Cursor held = reader.passing(Space.META, ArchiveRows.heldKey(main, sub), to)) {
      for (; rows < maxRows && held.next(); rows++) {
        byte[] key = held.key();
        batch.delete(Space.META, key);
        bytes -= (long) key.length + held.value(Rows.NOTHING, 0);
        main = ArchiveRows.heldMain(key);
        sub = ArchiveRows.heldSub(key);
      }
    }
    return rows == maxRows;
  }

  /// Leaves the note of the revision before the first, which says when that state was reached.
  private boolean trimNotes(int maxRows) {
    int rows = 0;
    try (KvStore.Cursor notes = ArchiveRows.notes(reader, firstNote, firstRevision - 1)) {
      for (; rows < maxRows && notes.next(); rows++) {
        batch.delete(Space.META, notes.key());
        firstNote = ArchiveRows.note(notes).revision();
      }
    }
    return rows == maxRows;
  }

  /// Keeps a version or tombstone that the compaction removes, if a hold covers it.
  void maybeKeep(Bytes key, long versionMain, int versionSub, byte[] versionRow) {
    if (versionMain >= keptFrom) {
      byte[] heldKey = ArchiveRows.heldKey(versionMain, versionSub);
      byte[] row = ArchiveRows.held(key, versionRow);
      batch.put(Space.META, heldKey, row);
      bytes += (long) heldKey.length + row.length;
      if (versionMain <= main) {
        main = versionMain;
        sub = 0;
      }
    }
  }

  /// Whether the oldest hold keeps too much. Meaningful once `trim` has nothing left.
  boolean isOverBound() {
    return bytes > maxBytes;
  }

  /// Gives up the oldest holds and returns them. The following steps delete their rows.
  List<Hold> breakOldest() {
    List<Hold> broken = oldest();
    Invariant.check(!broken.isEmpty(), "held rows belong to a hold", bytes, keptFrom);
    giveUpBelow(keptFrom + 1);
    return broken;
  }

  /// By how much the held rows have shrunk in this step.
  long droppedBytes() {
    return Math.max(0, before.bytes() - bytes);
  }

  boolean hasChangedBytes() {
    return bytes != before.bytes();
  }

  /// Adds the progress to the batch; false if the step did nothing that must be written. A store
  /// that never had a hold or a note thus has no such row.
  boolean maybeWriteProgress() {
    var after = new HoldProgress(firstRevision, bytes, main, sub, firstNote);
    boolean matters = !holds.isEmpty() || hasChangedBytes() || firstNote != before.firstNote();
    if (!matters || after.equals(before)) {
      return false;
    }
    after.write(batch);
    return true;
  }
}
