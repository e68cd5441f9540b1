package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.store.KvStore.Space;

/// How far this member has removed compacted versions. It is not replicated.
///
/// What the changes up to `removed` have replaced is gone. While `target` is higher, a pass is
/// running and visits the change at `next`.
///
/// @param finished the compact revision for which nothing is left to do
/// @param firstIntact a hold that starts below it is broken
/// @param bytes the cost of all that is ever removed up to `target`, see `Rows.cost`
/// @param heldBytes the cost of the compacted versions after `target`
public record CompactionProgress(
    long finished,
    long removed,
    long target,
    ChangePosition next,
    long firstIntact,
    long bytes,
    long heldBytes) {
  private static final byte[] KEY = Rows.meta('c', Rows.NOTHING);
  private static final int ROW_BYTES = 60;

  /// The progress of a store that has nothing to remove up to this compact revision.
  public static CompactionProgress upTo(long revision) {
    return new CompactionProgress(
        revision, revision, revision, new ChangePosition(Math.max(revision, 0), 0), revision, 0, 0);
  }

  public static CompactionProgress read(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, KEY);
    if (row == null) {
      return upTo(-1);
    }
    var fields = new ByteReader(row);
    return new CompactionProgress(
        fields.i64(),
        fields.i64(),
        fields.i64(),
        new ChangePosition(fields.i64(), fields.i32()),
        fields.i64(),
        fields.i64(),
        fields.i64());
  }

  public void write(KvStore.Batch batch) {
    var row =
        new ByteWriter(ROW_BYTES)
            .i64(finished)
            .i64(removed)
            .i64(target)
            .i64(next.main())
            .i32(next.sub());
    batch.put(Space.META, KEY, row.i64(firstIntact).i64(bytes).i64(heldBytes).toArray());
  }

  public boolean isInProgress() {
    return target > removed;
  }

  public boolean isIntact(Hold hold) {
    return hold.firstRevision() >= firstIntact;
  }

  public CompactionProgress at(ChangePosition position) {
    return new CompactionProgress(
        finished, removed, target, position, firstIntact, bytes, heldBytes);
  }

  /// The next pass revisits the target, whose tombstones are kept for watches that start there.
  public CompactionProgress done() {
    return new CompactionProgress(
        finished, target, target, new ChangePosition(target, 0), firstIntact, bytes, heldBytes);
  }
}
