package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import org.jspecify.annotations.Nullable;

/// A snapshot with a limit on how much may be read: all of it once, plus about a second of work.
/// Work is counted in bytes. Not thread-safe.
final class MeteredSnapshot implements KvStore.Snapshot {

  private static final long ALLOWANCE_BYTES = 512 << 20;

  /// Moving to a row takes about as long as reading this many bytes.
  private static final long ROW_BYTES = 256;

  /// Opening a cursor takes about as long as moving over this many rows.
  private static final long ROWS_PER_CURSOR = 10;

  private final KvStore.Snapshot snapshot;
  private long leftBytes;

  /// Thrown by the read that exceeds the limit.
  static final class Exhausted extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /// @param keys the number of keys in the snapshot
  /// @param bytes their size, including history
  MeteredSnapshot(KvStore.Snapshot snapshot, long keys, long bytes) {
    this.snapshot = snapshot;
    this.leftBytes = ALLOWANCE_BYTES + 2 * keys * ROW_BYTES + bytes;
  }

  void charge(long rows, long bytes) {
    leftBytes -= rows * ROW_BYTES + bytes;
    if (leftBytes < 0) {
      throw new Exhausted();
    }
  }

  @Override
  public byte @Nullable [] get(Space space, byte[] key) {
    byte[] row = snapshot.get(space, key);
    charge(1, row == null ? 0 : row.length);
    return row;
  }

  @Override
  public KvStore.Cursor cursor(Space space, byte[] from, byte @Nullable [] to) {
    charge(ROWS_PER_CURSOR, 0);
    return new MeteredCursor(snapshot.cursor(space, from, to));
  }

  @Override
  public KvStore.Snapshot cached() {
    throw Invariant.unreachable("a snapshot is restricted to the cache before it is metered");
  }

  @Override
  public boolean maybeRetain() {
    return snapshot.maybeRetain();
  }

  @Override
  public void close() {
    snapshot.close();
  }

  private final class MeteredCursor implements KvStore.Cursor {

    private final KvStore.Cursor cursor;

    MeteredCursor(KvStore.Cursor cursor) {
      this.cursor = cursor;
    }

    @Override
    public boolean next() {
      return charged(cursor.next());
    }

    @Override
    public boolean seek(byte[] key) {
      return charged(cursor.seek(key));
    }

    /// Charges for the row even if the caller ignores it, because the store has read it.
    private boolean charged(boolean onRow) {
      charge(1, onRow ? cursor.key(Rows.NOTHING, 0) + cursor.value(Rows.NOTHING, 0) : 0);
      return onRow;
    }

    @Override
    public byte[] key() {
      return cursor.key();
    }

    @Override
    public byte[] value() {
      return cursor.value();
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
