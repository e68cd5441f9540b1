package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.IntervalIndex;
import io.kvorum.node.core.kv.model.KeyRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Finds the watchers of a key: single-key watchers by hash, range watchers by interval. Watchers
/// of the same range form a group, and an event is looked up once for all of them.
final class WatcherIndex {
  private final Map<Bytes, Collection<Watcher>> byKey = new HashMap<>();
  private final IntervalIndex<Watcher> byRange;
  private final Supplier<Collection<Watcher>> newGroup;

  /// The watchers of one range, and the events in it.
  private record Match(Collection<Watcher> group, List<SharedEvent> events) {}

  WatcherIndex(Supplier<Collection<Watcher>> newGroup) {
    this.newGroup = newGroup;
    this.byRange = new IntervalIndex<>(newGroup);
  }

  static WatcherIndex of(List<Watcher> watchers) {
    var index = new WatcherIndex(ArrayList::new);
    watchers.forEach(index::add);
    return index;
  }

  void add(Watcher watcher) {
    KeyRange range = watcher.range();
    if (range.isSingle()) {
      byKey.computeIfAbsent(range.start(), _ -> newGroup.get()).add(watcher);
    } else {
      byRange.add(range, watcher);
    }
  }

  void remove(Watcher watcher) {
    KeyRange range = watcher.range();
    if (range.isSingle()) {
      byKey.computeIfPresent(
          range.start(),
          (_, watchers) -> {
            watchers.remove(watcher);
            return watchers.isEmpty() ? null : watchers;
          });
    } else {
      byRange.remove(range, watcher);
    }
  }

  boolean isWatched(Bytes key) {
    boolean[] found = {false};
    forEachGroupOf(key, _ -> found[0] = true);
    return found[0];
  }

  /// Visits each watcher that wants some of the events, with those events. The visitor must not
  /// change the index.
  void forEachShare(List<SharedEvent> events, BiConsumer<Watcher, List<SharedEvent>> visitor) {
    for (Match match : matchesOf(events)) {
      for (Watcher watcher : match.group()) {
        List<SharedEvent> share = watcher.wantedOf(match.events());
        if (!share.isEmpty()) {
          visitor.accept(watcher, share);
        }
      }
    }
  }

  /// Returns the events that each watcher wants. A watcher that wants none has no entry.
  Map<Watcher, List<SharedEvent>> sharesOf(List<SharedEvent> events) {
    var shares = new HashMap<Watcher, List<SharedEvent>>();
    forEachShare(events, shares::put);
    return shares;
  }

  private List<Match> matchesOf(List<SharedEvent> events) {
    var matches = new ArrayList<Match>();
    var byGroup = new IdentityHashMap<Collection<Watcher>, Match>(1);
    for (SharedEvent shared : events) {
      forEachGroupOf(
          shared.event().current().key(),
          group -> {
            Match match = byGroup.get(group);
            if (match == null) {
              match = new Match(group, new ArrayList<>());
              byGroup.put(group, match);
              matches.add(match);
            }
            match.events().add(shared);
          });
    }
    return matches;
  }

  private void forEachGroupOf(Bytes key, Consumer<Collection<Watcher>> found) {
    Collection<Watcher> exact = byKey.get(key);
    if (exact != null) {
      found.accept(exact);
    }
    byRange.forEachGroupOf(key, found);
  }
}
