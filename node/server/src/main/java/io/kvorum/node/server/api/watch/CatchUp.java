package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.EventQuery;
import io.kvorum.node.core.kv.model.KeyFilter;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.server.api.ReadFailures;
import io.kvorum.node.server.api.watch.Watcher.Place;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/// Brings watchers that are behind up to date, by reading history from the store.
///
/// One read runs at a time, off the hub's thread, and fetches one page for many watchers. Groups
/// take turns. A group's reads alternate between the oldest and the newest position, so a short
/// catch-up does not wait for the end of a long one. Batches that are applied during a read are
/// kept for [CacheCatchUp]. A revision that is too large for a page is read in parts and goes
/// through [OversizedDelivery].
final class CatchUp {

  /// The least behind are looked for among this many watchers that were queued last.
  private static final int MAX_COMPARED = 4 * Watchers.MAX_PER_PAGE;

  private final Watchers watchers;
  private final OversizedDelivery oversizedDelivery;
  private final WatchSource source;
  private final EventQuery.Bounds bounds;
  private final Executor readers;
  private final Executor hub;
  private boolean reading;

  /// The hub's revision when the last read began.
  private long beganAt;

  /// Whether the last read was for an oversized revision. The two kinds of read take turns.
  private boolean wasOversized;

  /// The result of one read.
  private record Page(
      List<Watcher> watchers, WatcherIndex wanted, long compactRevision, Outcome outcome) {}

  /// The part of history to read.
  private record Range(long from, int fromSub, long to, boolean previousWanted, boolean inParts) {

    EventQuery query(KeyFilter filter, EventQuery.Bounds bounds, long current) {
      return new EventQuery(
          from, fromSub, Math.min(to, current), filter, bounds, previousWanted, inParts);
    }
  }

  CatchUp(
      Watchers watchers,
      OversizedDelivery oversizedDelivery,
      WatchSource source,
      EventQuery.Bounds bounds,
      Executor readers,
      Executor hub) {
    this.watchers = watchers;
    this.oversizedDelivery = oversizedDelivery;
    this.source = source;
    this.bounds = bounds;
    this.readers = readers;
    this.hub = hub;
  }

  /// The first revision that the running read may miss, or `Long.MAX_VALUE` if none is running.
  long missesFrom() {
    return reading ? beganAt + 1 : Long.MAX_VALUE;
  }

  /// Starts a read for watchers that are behind, unless one is running.
  void maybeRead() {
    if (reading || (watchers.behind.isEmpty() && watchers.oversized.isEmpty())) {
      return;
    }
    boolean oversizedFirst = !wasOversized || watchers.behind.isEmpty();
    if (!(oversizedFirst && watchers.oversized.offerTurn(this::maybeReadOversized))
        && !watchers.behind.offerTurn(this::maybeReadBehind)
        && !oversizedFirst) {
      watchers.oversized.offerTurn(this::maybeReadOversized);
    }
  }

  private boolean maybeReadBehind(WatchGroup group, WatcherList behind) {
    boolean newest = group.newestNext;
    group.newestNext = !newest;
    return (newest && maybeReadFor(group, leastBehind(behind))) || maybeReadFor(group, behind);
  }

  private static List<Watcher> leastBehind(WatcherList behind) {
    List<Watcher> latest = behind.lastToFirst().limit(MAX_COMPARED).toList();
    long newest = latest.stream().mapToLong(Watcher::next).max().orElse(0);
    return latest.reversed().stream().filter(watcher -> watcher.next() == newest).toList();
  }

  /// Starts a read for the first of these watchers that have room.
  private boolean maybeReadFor(WatchGroup group, Iterable<Watcher> candidates) {
    var chosen = new ArrayList<Watcher>();
    long from = Long.MAX_VALUE;
    boolean previousWanted = false;
    for (Watcher watcher : candidates) {
      if (chosen.size() == group.watchersPerPage()) {
        break;
      }
      if (!watcher.hasRoom()) {
        watchers.stall(watcher);
        continue;
      }
      chosen.add(watcher);
      from = Math.min(from, watcher.next());
      previousWanted |= watcher.wantsPrevious();
    }
    if (chosen.isEmpty()) {
      return false;
    }
    wasOversized = false;
    read(chosen, new Range(from, 0, Long.MAX_VALUE, previousWanted, false));
    return true;
  }

  /// Reads the next part of an oversized revision, for watchers at the same position in it.
  private boolean maybeReadOversized(WatchGroup group, WatcherList oversized) {
    var chosen = new ArrayList<Watcher>();
    OversizedRevision place = null;
    boolean previousWanted = false;
    for (Watcher watcher : oversized) {
      OversizedRevision at = watcher.oversized();
      if (at == null) {
        throw Invariant.unreachable("such a watcher is at an oversized revision");
      }
      boolean together =
          place == null || (at.revision() == place.revision() && at.nextSub() == place.nextSub());
      if (chosen.size() == group.watchersPerPage()) {
        break;
      }
      if (!together || at.memory.isWaiting()) {
        continue;
      }
      // One that has memory for the whole revision goes on, whatever else its stream is sent.
      if (!at.hasMemory() && !watcher.hasRoom()) {
        watchers.stall(watcher);
      } else {
        place = at;
        chosen.add(watcher);
        previousWanted |= watcher.wantsPrevious();
      }
    }
    if (place == null) {
      return false;
    }
    wasOversized = true;
    read(
        chosen,
        new Range(place.revision(), place.nextSub(), place.revision(), previousWanted, true));
    return true;
  }

  private void read(List<Watcher> chosen, Range range) {
    chosen.forEach(watcher -> watchers.move(watcher, Place.READING));
    reading = true;
    beganAt = watchers.revision();
    WatcherIndex wanted = WatcherIndex.of(chosen);
    KeyFilter filter = chosen.size() == 1 ? chosen.getFirst().range() : wanted::isWatched;
    readers.execute(() -> {
      try (ReadView view = source.retainView()) {
        var page =
            new Page(
                chosen,
                wanted,
                view.compactRevision(),
                view.events(range.query(filter, bounds, view.revision())));
        hub.execute(() -> take(page));
      } catch (Throwable failure) {
        ApiError error = ReadFailures.errorOf(failure);
        // A member that stops ends the streams, and their clients resume elsewhere.
        if (error != ApiError.STOPPED) {
          hub.execute(() -> cancel(chosen, error));
        }
      }
    });
  }

  /// Without its events, a watcher would silently wait forever.
  private void cancel(List<Watcher> unserved, ApiError error) {
    reading = false;
    for (Watcher watcher : unserved) {
      if (watcher.place() == Place.READING) {
        watchers.cancelAsCompacted(watcher, watcher.next(), CancelReason.failed(error));
      }
    }
  }

  private void take(Page page) {
    reading = false;
    switch (page.outcome()) {
      case Outcome.EventPage events -> distribute(page, events);
      case Outcome.RevisionOversized(long oversized) -> {
        for (Watcher watcher : page.watchers()) {
          if (watcher.place() == Place.READING) {
            if (watcher.next() <= oversized) {
              watcher.setOversized(new OversizedRevision(oversized, watcher.stream().permit()));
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

  private void distribute(Page page, Outcome.EventPage events) {
    Map<Watcher, List<SharedEvent>> shares =
        page.wanted().sharesOf(SharedEvent.allOf(events.events()));
    for (Watcher watcher : page.watchers()) {
      if (watcher.place() != Place.READING
          || watchers.maybeCancelCompacted(watcher, page.compactRevision())) {
        continue;
      }
      List<SharedEvent> share = shares.getOrDefault(watcher, List.of());
      OversizedRevision at = watcher.oversized();
      if (at == null) {
        watchers.sendShare(watcher, share, events.nextRevision());
      } else {
        oversizedDelivery.takePart(watcher, at, share, events);
      }
    }
  }
}
