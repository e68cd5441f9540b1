package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import java.util.LinkedHashMap;
import java.util.Map;

/// Caches how many keys a paginating client has left, so later pages at an old revision need not
/// count again. All readers of a member share one instance. It keeps the latest `CAPACITY` counts;
/// a miss only costs time.
public final class PageCounts {

  /// Clients that page at the same time are few; each needs one entry.
  private static final int CAPACITY = 256;

  /// A client may send keys of a megabyte, and the cache must not hold those.
  public static final int MAX_KEY_BYTES = 2 * KeyValue.MAX_KEY_BYTES + 1;

  private record Page(long revision, Bytes key, Bytes rangeEnd) {}

  private final Map<Page, Long> counts =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Page, Long> eldest) {
          return size() > CAPACITY;
        }
      };

  synchronized void remember(long revision, Bytes key, Bytes rangeEnd, long count) {
    if (key.length() + rangeEnd.length() <= MAX_KEY_BYTES) {
      counts.put(new Page(revision, key, rangeEnd), count);
    }
  }

  /// The number of keys at the revision from `key` up to the end of the range, or -1 if it is not
  /// cached.
  synchronized long find(long revision, Bytes key, Bytes rangeEnd) {
    Long count = counts.get(new Page(revision, key, rangeEnd));
    return count == null ? -1 : count;
  }
}
