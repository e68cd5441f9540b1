package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.store.KvStore;
import java.util.Arrays;

/// Looks up keys of one space through one cursor. A key shortly after the previous one costs a
/// step; any other costs a seek.
final class NearSearch implements AutoCloseable {

  /// A seek costs about as much as this many steps.
  private static final int MAX_STEPS = 8;

  private static final int INITIAL_KEY_BYTES = 64;

  private final KvStore.Cursor cursor;
  private byte[] key = new byte[INITIAL_KEY_BYTES];
  private int keyLength;

  /// Whether the cursor is on a row, whose key then is `key`.
  private boolean isOnRow;

  /// Whether no row lies between the last requested key and the cursor.
  private boolean isAdjacent;

  /// How many steps to try before a seek. It shrinks when stepping fails to reach the key.
  private int steps = MAX_STEPS;

  NearSearch(KvStore.Cursor cursor) {
    this.cursor = cursor;
  }

  /// The row found.
  KvStore.Cursor row() {
    return cursor;
  }

  /// Allows the next key to be below the previous one.
  void reset() {
    isAdjacent = false;
    steps = MAX_STEPS;
  }

  /// Moves to the row with the key; false if there is none. The key must not be below the previous
  /// one.
  boolean find(byte[] array, int from, int to) {
    int order = order(array, from, to);
    if (order > 0 && isAdjacent) {
      return false;
    }
    for (int i = 0; order < 0 && i < steps; i++) {
      moved(cursor.next());
      order = order(array, from, to);
      if (order >= 0) {
        isAdjacent = true;
        steps = Math.min(MAX_STEPS, 2 * steps);
        return order == 0;
      }
    }
    if (order != 0) {
      steps = Math.max(1, steps / 2);
      moved(cursor.seek(Arrays.copyOfRange(array, from, to)));
      order = order(array, from, to);
    }
    isAdjacent = true;
    return order == 0;
  }

  /// Compares the cursor's key with the given one. An exhausted cursor is above every key.
  private int order(byte[] array, int from, int to) {
    return isOnRow ? Arrays.compareUnsigned(key, 0, keyLength, array, from, to) : 1;
  }

  private void moved(boolean toRow) {
    isOnRow = toRow;
    if (toRow) {
      keyLength = cursor.key(key, 0);
      if (keyLength > key.length) {
        key = new byte[keyLength];
        keyLength = cursor.key(key, 0);
      }
    }
  }

  @Override
  public void close() {
    cursor.close();
  }
}
