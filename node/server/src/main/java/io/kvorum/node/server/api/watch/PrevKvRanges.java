package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.IntervalIndex;
import io.kvorum.node.core.kv.model.KeyFilter;
import java.util.HashSet;
import java.util.Set;

/// The keys of the watchers that asked for previous versions. Thread-safe.
final class PrevKvRanges implements KeyFilter {
  /// Bounds the index's memory. While there are further watchers, every key counts as wanted.
  private static final int MAX_INDEXED = 4_096;

  private final IntervalIndex<Watcher> index = new IntervalIndex<>();
  private final Set<Watcher> indexed = new HashSet<>();
  private int count;

  synchronized void add(Watcher watcher) {
    count++;
    if (indexed.size() < MAX_INDEXED) {
      indexed.add(watcher);
      index.add(watcher.range(), watcher);
    }
  }

  synchronized void remove(Watcher watcher) {
    count--;
    if (indexed.remove(watcher)) {
      index.remove(watcher.range(), watcher);
    }
  }

  @Override
  public synchronized boolean wants(Bytes key) {
    boolean[] found = {count > indexed.size()};
    index.forEachGroupOf(key, _ -> found[0] = true);
    return found[0];
  }
}
