package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.store.KvStore.Space;

/// How far compacted versions have been deleted.
///
/// Everything up to `finished` is deleted. While `target` differs from it, a pass is running and
/// visits the change `(main, sub)` next.
///
/// @param bytes the cost of all versions ever removed, see `Rows.cost`
public record CompactionProgress(long finished, long target, long main, int sub, long bytes) {

  private static final CompactionProgress INITIAL = new CompactionProgress(-1, -1, 0, 0, 0);
  private static final byte[] KEY = Rows.meta('c', Rows.NOTHING);
  private static final int FORMAT = 1;
  private static final int ROW_BYTES = 37;

  public static CompactionProgress read(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, KEY);
    if (row == null) {
      return INITIAL;
    }
    var fields = new ByteReader(row);
    int format = fields.u8();
    Invariant.check(format == FORMAT, "the removal row has a known format", format, FORMAT);
    var removal =
        new CompactionProgress(
            fields.i64(), fields.i64(), fields.i64(), fields.i32(), fields.i64());
    fields.end();
    return removal;
  }

  public void write(KvStore.Batch batch) {
    var writer = new ByteWriter(ROW_BYTES);
    writer.u8(FORMAT).i64(finished).i64(target).i64(main).i32(sub).i64(bytes);
    batch.put(Space.META, KEY, writer.toArray());
  }

  public boolean isInProgress() {
    return target > finished;
  }

  /// Starts a pass. It revisits the last finished revision, whose tombstones were kept for watches
  /// that start there.
  public CompactionProgress towards(long compactRevision) {
    return new CompactionProgress(finished, compactRevision, Math.max(finished, 0), 0, bytes);
  }

  public CompactionProgress at(long nextMain, int nextSub, long removedBytes) {
    return new CompactionProgress(finished, target, nextMain, nextSub, bytes + removedBytes);
  }

  public CompactionProgress done(long removedBytes) {
    return new CompactionProgress(target, target, target, 0, bytes + removedBytes);
  }
}
