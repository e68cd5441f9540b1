package io.kvorum.node.server.watch;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.EventQuery;
import io.kvorum.node.core.kv.model.KeyFilter;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.watch.EventWriter.Written;
import io.kvorum.node.server.watch.Watcher.Place;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Brings watchers that are behind up to date, by reading history from the store.
///
/// One read runs at a time, off the hub's thread, and fetches one page for many watchers. Batches
/// that are applied meanwhile are kept in [RecentEvents]. A watcher whose page reaches the state at
/// the read gets the rest from there and is synced. A revision that is too wide for a page is read
/// in parts and goes through [WideDelivery].
final class CatchUp {

  /// The most watchers that share one read.
  private static final int MAX_WATCHERS_PER_READ = 512;

  private final Watchers watchers;
  private final WatchResponses responses;
  private final WideDelivery wideDelivery;
  private final WatchSource source;
  private final Executor readers;
  private final Executor hub;
  private final Consumer<Throwable> onFailure;
  private final RecentEvents recent;
  private boolean reading;

  /// Whether the last read was for a wide revision. The two kinds of read take turns.
  private boolean wasWide;

  /// The result of one read.
  ///
  /// @param revision the revision of the view that was read
  private record Page(
      List<Watcher> watchers,
      WatcherIndex wanted,
      long revision,
      long compactRevision,
      Outcome outcome) {}

  /// The part of history to read.
  private record Range(long from, int fromSub, long to, boolean previousWanted, boolean inParts) {

    EventQuery query(KeyFilter filter, long current) {
      return new EventQuery(
          from,
          fromSub,
          Math.min(to, current),
          filter,
          EventQuery.Bounds.DEFAULT,
          previousWanted,
          inParts);
    }
  }

  CatchUp(
      Watchers watchers,
      WatchResponses responses,
      WideDelivery wideDelivery,
      WatchSource source,
      Executor readers,
      Executor hub,
      Consumer<Throwable> onFailure) {
    this.watchers = watchers;
    this.responses = responses;
    this.wideDelivery = wideDelivery;
    this.source = source;
    this.readers = readers;
    this.hub = hub;
    this.onFailure = onFailure;
    this.recent = new RecentEvents(watchers.revision());
  }

  /// Keeps a batch while a read is running.
  void remember(RecentEvents.Batch batch) {
    if (reading) {
      recent.add(batch);
    }
  }

  /// Drops the kept batches and starts again at the hub's revision.
  void forgetRecent() {
    recent.restart(watchers.revision());
  }

  int eventsHeld() {
    return recent.size();
  }

  /// Starts a read for watchers that are behind, unless one is running.
  void maybeRead() {
    if (reading || (watchers.behind.isEmpty() && watchers.wide.isEmpty())) {
      return;
    }
    boolean wideFirst = !wasWide || watchers.behind.isEmpty();
    if (!(wideFirst && maybeReadWide()) && !maybeReadBehind() && !wideFirst) {
      maybeReadWide();
    }
  }

  private boolean maybeReadBehind() {
    var chosen = new ArrayList<Watcher>();
    long from = Long.MAX_VALUE;
    boolean previousWanted = false;
    for (Watcher watcher : List.copyOf(watchers.behind)) {
      if (chosen.size() == MAX_WATCHERS_PER_READ) {
        break;
      }
      if (!watcher.stream().hasRoomForEvents()) {
        watchers.stall(watcher);
        continue;
      }
      chosen.add(watcher);
      from = Math.min(from, watcher.next());
      previousWanted |= watcher.options().previous();
    }
    if (chosen.isEmpty()) {
      return false;
    }
    wasWide = false;
    read(chosen, new Range(from, 0, Long.MAX_VALUE, previousWanted, false));
    return true;
  }

  /// Reads the next part of a wide revision, for watchers at the same position in it.
  private boolean maybeReadWide() {
    var chosen = new ArrayList<Watcher>();
    WideRevision place = null;
    boolean previousWanted = false;
    for (Watcher watcher : List.copyOf(watchers.wide)) {
      WideRevision at = watcher.wide();
      if (at == null) {
        throw Invariant.unreachable("a wide watcher is at a wide revision");
      }
      boolean together =
          place == null || (at.revision() == place.revision() && at.nextSub() == place.nextSub());
      if (!together || chosen.size() == MAX_WATCHERS_PER_READ) {
        continue;
      }
      if (!watcher.stream().hasRoomForEvents()) {
        wideDelivery.postpone(watcher, at);
        watchers.stall(watcher);
      } else if (wideDelivery.mayContinue(watcher, at, chosen.isEmpty())) {
        place = at;
        chosen.add(watcher);
        previousWanted |= watcher.options().previous();
      }
    }
    if (place == null) {
      return false;
    }
    wasWide = true;
    read(
        chosen,
        new Range(place.revision(), place.nextSub(), place.revision(), previousWanted, true));
    return true;
  }

  private void read(List<Watcher> chosen, Range range) {
    chosen.forEach(watcher -> watchers.move(watcher, Place.READING));
    reading = true;
    forgetRecent();
    var wanted = new WatcherIndex();
    chosen.forEach(wanted::add);
    KeyFilter filter = chosen.size() == 1 ? chosen.getFirst().range() : key -> wants(wanted, key);
    readers.execute(() -> {
      try (ReadView view = source.retainView()) {
        var page =
            new Page(
                chosen,
                wanted,
                view.revision(),
                view.compactRevision(),
                view.events(range.query(filter, view.revision())));
        hub.execute(() -> take(page));
      } catch (RuntimeException failure) {
        // Without its events, a watcher would silently wait forever.
        onFailure.accept(failure);
      }
    });
  }

  private static boolean wants(WatcherIndex wanted, Bytes key) {
    boolean[] found = {false};
    wanted.forEachOf(key, _ -> found[0] = true);
    return found[0];
  }

  private void take(Page page) {
    reading = false;
    distributeRead(page);
    forgetRecent();
  }

  private void distributeRead(Page page) {
    switch (page.outcome()) {
      case Outcome.EventPage events -> {
        addToBatch(page, events.events());
        for (Watcher watcher : page.watchers()) {
          WideRevision at = watcher.wide();
          if (at == null) {
            takeShare(watcher, page, events.nextRevision());
          } else {
            wideDelivery.takePart(watcher, at, page.compactRevision(), events);
          }
        }
      }
      case Outcome.RevisionTooWide(long tooWide) -> {
        for (Watcher watcher : page.watchers()) {
          if (watcher.place() == Place.READING) {
            if (watcher.next() <= tooWide) {
              watcher.setWide(new WideRevision(tooWide, System.nanoTime()));
            }
            watchers.queueRead(watcher);
          }
        }
      }
      case Outcome.RevisionCompacted(long compacted) -> {
        for (Watcher watcher : page.watchers()) {
          if (watcher.place() == Place.READING
              && !watchers.maybeCancelCompacted(watcher, compacted)) {
            watchers.queueRead(watcher);
          }
        }
      }
      default -> throw Invariant.unreachable("history is a page or compacted");
    }
  }

  private static void addToBatch(Page page, List<Event> events) {
    for (Event event : events) {
      var written = new Written(event);
      page.wanted().forEachOf(event.current().key(), watcher -> watcher.addToBatch(written));
    }
  }

  private void takeShare(Watcher watcher, Page page, long nextRevision) {
    List<Written> events = watcher.takeBatch();
    if (watcher.place() != Place.READING
        || watchers.maybeCancelCompacted(watcher, page.compactRevision())) {
      return;
    }
    if (!events.isEmpty() && !responses.maybeSend(watcher, events, watchers.revision())) {
      watchers.stall(watcher);
      return;
    }
    watcher.advanceTo(nextRevision);
    boolean current = watcher.next() > page.revision();
    watchers.move(watcher, current && maybeJoin(watcher) ? Place.SYNCED : Place.BEHIND);
  }

  /// Sends the events that were applied during the read. False if the watcher must read again,
  /// because they are no longer held or its stream is full.
  private boolean maybeJoin(Watcher watcher) {
    if (watcher.next() <= watchers.revision()) {
      if (!recent.reachesBackTo(watcher.next())) {
        return false;
      }
      recent.forEachFrom(
          watcher.next(),
          event -> {
            if (watcher.range().wants(event.current().key())) {
              watcher.addToBatch(new Written(event));
            }
          });
      List<Written> events = watcher.takeBatch();
      if (!events.isEmpty() && !responses.maybeSend(watcher, events, watchers.revision())) {
        return false;
      }
      watcher.advanceTo(watchers.revision() + 1);
    }
    return true;
  }
}
