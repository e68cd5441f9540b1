package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.store.KvStore;
import java.util.Arrays;

/// A reusable, bounded buffer of keys or values copied from cursors. It lets a scan of millions of
/// rows run without allocating.
final class RowBuffer {

  private static final int INITIAL_BYTES = 512;

  private final int maxBytes;
  private byte[] array = new byte[INITIAL_BYTES];
  private int used;

  /// @param maxBytes the limit for `maybeAddValue`
  RowBuffer(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// The content, valid up to `used`. Adding a value may replace the array.
  byte[] array() {
    return array;
  }

  int used() {
    return used;
  }

  /// Truncates the buffer to this length.
  void cutTo(int length) {
    used = length;
  }

  /// Appends the cursor's key, regardless of the limit.
  void addKey(KvStore.Cursor cursor) {
    int length = cursor.key(array, used);
    if (length > array.length - used) {
      grow(Math.addExact(used, length));
      length = cursor.key(array, used);
    }
    used += length;
  }

  /// Appends the cursor's value, regardless of the limit.
  void addValue(KvStore.Cursor cursor) {
    int length = cursor.value(array, used);
    if (length > array.length - used) {
      grow(Math.addExact(used, length));
      length = cursor.value(array, used);
    }
    used += length;
  }

  /// Appends the cursor's value; false if it would exceed the limit.
  boolean maybeAddValue(KvStore.Cursor cursor) {
    int length = cursor.value(array, used);
    if (length > array.length - used) {
      if (length > maxBytes - used) {
        return false;
      }
      grow(used + length);
      length = cursor.value(array, used);
    }
    used += length;
    return true;
  }

  private void grow(int needed) {
    array = Arrays.copyOf(array, (int) Math.max(needed, Math.min(2L * array.length, maxBytes)));
  }
}
