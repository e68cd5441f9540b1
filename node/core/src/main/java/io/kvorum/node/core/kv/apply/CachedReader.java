package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.WouldWaitException;
import org.jspecify.annotations.Nullable;

/// Reads a few single rows that the store has in memory. Anything else may take long, and throws
/// [WouldWaitException].
final class CachedReader implements KvStore.Reader {

  /// Reading this much takes about 200 µs.
  private static final int MAX_ROWS = 128;

  private static final int MAX_BYTES = 256 << 10;

  private final KvStore store;
  private int rows;
  private long bytes;

  CachedReader(KvStore store) {
    this.store = store;
  }

  @Override
  public byte @Nullable [] get(Space space, byte[] key) {
    byte[] row = store.getCached(space, key);
    count(row == null ? 0 : row.length);
    return row;
  }

  /// Counts a row against the limits.
  void count(long rowBytes) {
    bytes += rowBytes;
    if (++rows > MAX_ROWS || bytes > MAX_BYTES) {
      throw new WouldWaitException();
    }
  }

  @Override
  public KvStore.Cursor cursor(Space space, byte[] from, byte @Nullable [] to) {
    throw new WouldWaitException();
  }
}
