package io.kvorum.node.server.api.watch;

import java.util.LinkedHashMap;
import java.util.function.BiPredicate;

/// Watchers that wait for a page of events. Their groups take turns.
final class WatcherQueue {
  /// No list is empty.
  private final LinkedHashMap<WatchGroup, WatcherList> groups = new LinkedHashMap<>();

  void add(Watcher watcher) {
    groups.computeIfAbsent(watcher.stream().group, _ -> new WatcherList()).add(watcher);
  }

  void remove(Watcher watcher) {
    groups.computeIfPresent(
        watcher.stream().group,
        (_, list) -> {
          list.remove(watcher);
          return list.isEmpty() ? null : list;
        });
  }

  boolean isEmpty() {
    return groups.isEmpty();
  }

  /// Offers a turn to one group after another. Returns whether one has taken it.
  boolean offerTurn(BiPredicate<WatchGroup, WatcherList> takes) {
    for (int left = groups.size(); left > 0 && !groups.isEmpty(); left--) {
      var next = groups.firstEntry();
      groups.putLast(next.getKey(), next.getValue());
      if (takes.test(next.getKey(), next.getValue())) {
        return true;
      }
    }
    return false;
  }
}
