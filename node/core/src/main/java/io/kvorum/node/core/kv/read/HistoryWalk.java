package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.Tally;
import java.util.function.Predicate;

/// Iterates over changes in the order of writing. It copies a large value only if that is asked
/// for.
public final class HistoryWalk extends HistoryRow implements AutoCloseable {
  /// One change.
  ///
  /// @param sub its index among the changes of its revision
  /// @param isDeletion whether it deleted the key; `current` then holds only the key and revision
  public record Change(int sub, boolean isDeletion, KeyValue current) {
    public long main() {
      return current.modRevision();
    }
  }

  private static final int INITIAL_BYTES = 1_024;

  /// Reading this much takes about as long as moving to a row.
  private static final int BYTES_PER_STEP = 2_048;

  private final KvStore.Cursor cursor;
  private final Predicate<HistoryWalk> filter;
  private final byte[] position = new byte[Rows.REVISION_BYTES];

  HistoryWalk(KvStore.Cursor cursor, Predicate<HistoryWalk> filter) {
    super(new byte[INITIAL_BYTES]);
    this.cursor = cursor;
    this.filter = filter;
  }

  /// Walks all stored changes from a position on, also compacted ones, and spares the cache.
  public static HistoryWalk from(KvStore.Reader reader, long main, int sub) {
    return new HistoryWalk(
        reader.passing(Space.HISTORY, Rows.historyKey(Math.max(main, 0), sub), null), _ -> true);
  }

  /// What a compaction to this revision hides, with all earlier ones. Its own tombstones stay.
  ///
  /// @param obsolete all that is obsolete in the reader's state
  public static Tally compactedAt(KvStore.Reader reader, long revision, Tally obsolete) {
    Tally kept = Tally.NONE;
    try (HistoryWalk walk = from(reader, revision, 0)) {
      while (walk.next()) {
        if (walk.main() > revision) {
          return walk.obsoleteBefore().minus(kept);
        }
        kept = walk.isDeletion() ? kept.plus(KeyValueFormat.tombstone(walk.keyLength())) : kept;
      }
    }
    return obsolete.minus(kept);
  }

  /// Moves to the next change; false when there is none.
  public boolean next() {
    while (cursor.next()) {
      int keyLength = cursor.key(position, 0);
      Invariant.check(keyLength == position.length, "a key of history", keyLength, position.length);
      length = cursor.value(row, 0);
      var key = new ByteReader(position);
      decode(key.i64(), key.i32());
      if (filter.test(this)) {
        return true;
      }
    }
    return false;
  }

  @Override
  byte[] upTo(int end) {
    if (end > row.length) {
      row = new byte[length];
      length = cursor.value(row, 0);
    }
    return row;
  }

  /// The work of reading the current change, in small rows.
  public int steps() {
    return 1 + length / BYTES_PER_STEP;
  }

  public Change change() {
    return new Change(
        sub(), isDeletion(), isDeletion() ? KeyValue.deleted(key(), main()) : stored().of(key()));
  }

  @Override
  public void close() {
    cursor.close();
  }
}
