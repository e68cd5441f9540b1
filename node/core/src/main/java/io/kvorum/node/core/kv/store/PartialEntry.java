package io.kvorum.node.core.kv.store;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.NewerFormatException;
import io.kvorum.node.core.kv.store.KvStore.Space;
import org.jspecify.annotations.Nullable;

/// Marks an entry that is only partly written, because it changes more than one write may hold.
///
/// The row is written with each part and deleted with the last. Opening the store finishes the
/// entry before any read. That is possible because the entry is committed, history still shows the
/// state before it, and the remaining keys show what is left to do.
///
/// @param operation the index of the running operation, counting nested ones; all earlier ones are
///   done
/// @param sub the number of changes so far
/// @param data the encoded command
@SuppressWarnings("ArrayRecordComponent") // Never compared.
public record PartialEntry(long index, long term, int operation, int sub, byte[] data) {

  private static final byte[] KEY = Rows.meta('w', Rows.NOTHING);
  private static final int FORMAT = 1;
  private static final int FIXED_BYTES = 25;

  public static @Nullable PartialEntry read(KvStore.Reader reader) {
    byte[] row = reader.get(Space.META, KEY);
    if (row == null) {
      return null;
    }
    var fields = new ByteReader(row);
    int format = fields.u8();
    NewerFormatException.check("the row of the unfinished entry", format, FORMAT);
    Invariant.check(format == FORMAT, "the unfinished entry has a known format", format, FORMAT);
    return new PartialEntry(
        fields.i64(), fields.i64(), fields.i32(), fields.i32(), fields.rest().array());
  }

  public void write(KvStore.Batch batch) {
    var row = new ByteWriter(FIXED_BYTES + data.length).u8(FORMAT).i64(index).i64(term);
    batch.put(Space.META, KEY, row.i32(operation).i32(sub).raw(data).toArray());
  }

  public static void delete(KvStore.Batch batch) {
    batch.delete(Space.META, KEY);
  }
}
