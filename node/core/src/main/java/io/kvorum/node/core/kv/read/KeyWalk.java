package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.StoredVersion;

/// Iterates over the keys of a keyspace in ascending order. It reads nothing before the first
/// `next`, so creating it cannot fail and leak a cursor.
public interface KeyWalk extends AutoCloseable {

  /// Moves to the next key; false when there is none.
  boolean next();

  Bytes key();

  StoredVersion stored();

  /// Like [#stored], but it may lack a large value.
  default StoredVersion head() {
    return stored();
  }

  @Override
  void close();

  static long count(Keyspace keys, KeyRange range) {
    long count = 0;
    try (KeyWalk walk = keys.walk(range)) {
      while (walk.next()) {
        count++;
      }
    }
    return count;
  }
}
