package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// All keys of one bucket of [KeyCounts], in order. Immutable.
///
/// @param bytes the memory that they take
record BucketKeys(List<Bytes> keys, long bytes) {
  private static final int OVERHEAD_BYTES = 40;

  /// A full bucket of keys of 200 bytes fits.
  private static final long MAX_BYTES = 256 << 10;

  static final BucketKeys NONE = new BucketKeys(List.of(), 0);

  /// Null if they are too large.
  static @Nullable BucketKeys read(Keyspace keyspace, KeyRange bucket) {
    var keys = new ArrayList<Bytes>();
    long bytes = 0;
    try (KeyWalk walk = keyspace.walk(bucket)) {
      while (bytes <= MAX_BYTES && walk.next()) {
        keys.add(walk.key());
        bytes += size(keys.getLast());
      }
    }
    return bounded(keys, bytes);
  }

  /// Adds a key, or removes it with -1. Null if the result is too large.
  @Nullable BucketKeys with(Bytes key, long delta) {
    int at = Collections.binarySearch(keys, key);
    Invariant.check(delta == (at < 0 ? 1 : -1), "a bucket knows which keys exist", delta, at);
    var next = new ArrayList<>(keys);
    if (at < 0) {
      next.add(-at - 1, key);
    } else {
      next.remove(at);
    }
    return bounded(next, bytes + delta * size(key));
  }

  List<Bytes> within(KeyRange range) {
    Bytes end = range.end();
    return keys.subList(countBelow(range.start()), end == null ? keys.size() : countBelow(end));
  }

  private int countBelow(Bytes key) {
    int at = Collections.binarySearch(keys, key);
    return at < 0 ? -at - 1 : at;
  }

  private static long size(Bytes key) {
    return (long) OVERHEAD_BYTES + key.length();
  }

  private static @Nullable BucketKeys bounded(List<Bytes> keys, long bytes) {
    return bytes > MAX_BYTES ? null : new BucketKeys(keys, bytes);
  }
}
