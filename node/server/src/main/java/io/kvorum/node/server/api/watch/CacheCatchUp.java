package io.kvorum.node.server.api.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Brings watchers up to date from [RecentEvents]: after a short stall, or after the last page of
/// their history. It needs no read of the store, so it waits for none.
final class CacheCatchUp {

  private final Watchers watchers;
  private final WatchSource source;

  CacheCatchUp(Watchers watchers, WatchSource source) {
    this.watchers = watchers;
    this.source = source;
  }

  /// Sends one page to the watchers whose events are cached. Returns false if there are none.
  boolean maybeSendPage() {
    return watchers.cached.offerTurn(this::sendPage);
  }

  private boolean sendPage(WatchGroup group, WatcherList cached) {
    var chosen = new ArrayList<Watcher>();
    long from = Long.MAX_VALUE;
    for (Watcher watcher : cached.stream().limit(group.watchersPerPage()).toList()) {
      if (watchers.recent.reachesBackTo(watcher.next()) && watcher.hasRoom()) {
        watchers.move(watcher, Watcher.Place.READING);
        chosen.add(watcher);
        from = Math.min(from, watcher.next());
      } else {
        watchers.stall(watcher);
      }
    }
    if (!chosen.isEmpty()) {
      send(chosen, watchers.recent.pageFrom(from));
    }
    return true;
  }

  private void send(List<Watcher> chosen, RecentEvents.Page page) {
    Map<Watcher, List<SharedEvent>> shares = WatcherIndex.of(chosen).sharesOf(page.events());
    long compacted = source.compactRevision();
    for (Watcher watcher : chosen) {
      if (!watchers.maybeCancelCompacted(watcher, compacted)) {
        watchers.sendShare(watcher, shares.getOrDefault(watcher, List.of()), page.nextRevision());
      }
    }
  }
}
