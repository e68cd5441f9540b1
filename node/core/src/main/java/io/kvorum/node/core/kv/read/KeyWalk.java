package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.StoredVersion;

/// A walk up the keys of a keyspace. It stands before the first one until `next`, and reads nothing
/// until then: a read may fail, and nobody can close a walk that was never made.
public interface KeyWalk extends AutoCloseable {

  /// Moves to the next key; false when there is none.
  boolean next();

  Bytes key();

  StoredVersion stored();

  @Override
  void close();

  /// Counts by walking.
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
