package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Hold;
import io.kvorum.node.core.kv.store.KvStore.Space;

/// What this member keeps for holds. Like [CompactionProgress], it is not replicated.
///
/// Invariant: while there is a hold, each change from `firstRevision` on is either in the history
/// or held. A hold that starts below it is broken.
///
/// @param bytes the size of all held rows
/// @param main with `sub`, a position below which no held row is left
/// @param firstNote a revision below which no note is left
public record HoldProgress(long firstRevision, long bytes, long main, int sub, long firstNote) {
  private static final HoldProgress INITIAL = new HoldProgress(0, 0, 0, 0, 0);
  private static final byte[] KEY = Rows.meta('P', Rows.NOTHING);
  private static final int ROW_BYTES = 36;

  public static HoldProgress read(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, KEY);
    if (row == null) {
      return INITIAL;
    }
    var fields = new ByteReader(row);
    return new HoldProgress(fields.i64(), fields.i64(), fields.i64(), fields.i32(), fields.i64());
  }

  public void write(KvStore.Batch batch) {
    var row = new ByteWriter(ROW_BYTES).i64(firstRevision).i64(bytes).i64(main).i32(sub);
    batch.put(Space.META, KEY, row.i64(firstNote).toArray());
  }

  /// Whether this member has all that the hold asks for.
  public boolean isIntact(Hold hold) {
    return hold.firstRevision() >= firstRevision;
  }
}
