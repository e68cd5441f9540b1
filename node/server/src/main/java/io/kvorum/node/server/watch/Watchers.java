package io.kvorum.node.server.watch;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.watch.Watcher.Place;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/// All watchers of the hub, each in one [Watcher.Place]. Every change of place goes through here.
///
/// It is guarded by the hub's lock, except for [#isActive], [#bytes] and [#previousWanted].
final class Watchers {

  private final WatchSource source;
  private final WatchResponses responses;

  private final MemberCounters counters;

  final Set<WatchStream> streams = new LinkedHashSet<>();
  final WatcherIndex synced = new WatcherIndex();
  final Set<Watcher> near = new LinkedHashSet<>();
  final Set<Watcher> behind = new LinkedHashSet<>();
  final Set<Watcher> wide = new LinkedHashSet<>();

  /// The watchers that asked for periodic progress notifications.
  final Set<Watcher> notified = new LinkedHashSet<>();

  final RecentEvents recent;

  /// The stalled and near watchers for which `recent` is kept.
  private final Set<Watcher> needRecent = new LinkedHashSet<>();

  private final AtomicLong bytes = new AtomicLong();
  private int count;

  final PreviousWanted previousWanted = new PreviousWanted();

  /// Whether there are watchers. It is set before the first watcher reads the current revision, and
  /// read after a view is published. So either the hub gets a batch or the watcher starts after it.
  private volatile boolean active;

  /// Every event up to this revision has been offered to the synced watchers.
  private long revision;

  Watchers(
      WatchSource source, WatchResponses responses, MemberCounters counters, long memoryBytes) {

    this.source = source;
    this.responses = responses;

    this.counters = counters;
    this.revision = source.revision();
    this.recent = new RecentEvents(revision, memoryBytes);
  }

  long revision() {
    return revision;
  }

  /// Moves on by a batch that ends at a revision.
  void advanceBy(List<SharedEvent> events, long next) {
    revision = next;
    recent.add(events, next);
  }

  /// Moves on to a revision without its events.
  void skipTo(long next) {
    revision = next;
    recent.restart(next);
  }

  /// Drops the recent events that no watcher needs. A watcher that has lost some of them needs
  /// none.
  ///
  /// @param keepFrom a revision from which on they are kept in any case
  void trimRecent(long keepFrom) {
    needRecent.removeIf(watcher -> !recent.reachesBackTo(watcher.next()));
    long oldest = keepFrom;
    for (Watcher watcher : needRecent) {
      oldest = Math.min(oldest, watcher.next());
    }
    recent.dropBefore(oldest);
  }

  int count() {
    return count;
  }

  boolean isActive() {
    return active;
  }

  /// Makes the apply stage send its batches, from the current revision on.
  void activate() {
    active = true;
    skipTo(now());
  }

  /// Stops the batches if there are no watchers.
  void maybeDeactivate() {
    if (count == 0) {
      active = false;
    }
  }

  /// The memory that all watchers use.
  long bytes() {
    return bytes.get();
  }

  /// Registers a new watcher, which starts as stalled.
  void add(Watcher watcher) {
    bytes.addAndGet(watcher.options().bytes());
    watcher.stream().add(watcher);
    count++;
    if (watcher.options().previous()) {
      recent.dropIncomplete();
      previousWanted.add(watcher);
    }
    counters.watchers.increment();
    if (watcher.options().progress()) {
      notified.add(watcher);
    }
    counters.slowWatchers.increment();
  }

  /// Changes a watcher's place, and updates the index, the queues and the gauge to match.
  void move(Watcher watcher, Place to) {
    Place from = watcher.place();
    if (from == to) {
      return;
    }
    switch (from) {
      case SYNCED -> {
        synced.remove(watcher);
        counters.slowWatchers.increment();
      }
      case NEAR -> near.remove(watcher);
      case BEHIND -> behind.remove(watcher);
      case WIDE -> wide.remove(watcher);
      case READING, STALLED -> {}
      case ENDED -> throw Invariant.unreachable("a watcher that ended moves nowhere");
    }
    watcher.moveTo(to);
    switch (to) {
      case SYNCED -> {
        synced.add(watcher);
        counters.slowWatchers.decrement();
      }
      case NEAR -> near.add(watcher);
      case BEHIND -> behind.add(watcher);
      case WIDE -> wide.add(watcher);
      case ENDED -> counters.slowWatchers.decrement();
      case READING, STALLED -> {}
    }
    if (to == Place.STALLED || to == Place.NEAR) {
      needRecent.add(watcher);
    } else {
      needRecent.remove(watcher);
    }
  }

  /// Parks a watcher until its stream has room. The stream is checked again after it is marked,
  /// because it sends no signal if it became ready before that.
  void stall(Watcher watcher) {
    watcher.stream().setLagging(true);
    if (watcher.stream().hasRoomForEvents()) {
      queueRead(watcher);
    } else {
      move(watcher, Place.STALLED);
    }
  }

  /// Queues the watcher for its next page, from memory or from the store.
  void queueRead(Watcher watcher) {
    if (watcher.wide() != null) {
      move(watcher, Place.WIDE);
    } else {
      move(watcher, recent.reachesBackTo(watcher.next()) ? Place.NEAR : Place.BEHIND);
    }
  }

  /// Sends a watcher its share of a page that ends before a revision, unless its stream is full.
  void sendShare(Watcher watcher, List<SharedEvent> share, long nextRevision) {
    if (!share.isEmpty() && !responses.maybeSend(watcher, share, revision)) {
      stall(watcher);
      return;
    }
    watcher.advanceTo(nextRevision);
    if (watcher.next() > revision) {
      move(watcher, Place.SYNCED);
    } else {
      queueRead(watcher);
    }
  }

  /// Resumes the stalled watchers of a stream that has room again.
  void resume(WatchStream stream) {
    if (stream.isClosed() || !stream.hasRoomForEvents()) {
      return;
    }
    stream.setLagging(false);

    for (Watcher watcher : stream.watchers()) {
      if (watcher.place() == Place.STALLED) {
        queueRead(watcher);
      }
    }
  }

  /// Ends a watcher and sends the reason to its client.
  void cancel(Watcher watcher, String reason) {
    WatchStream stream = watcher.stream();
    stream.remove(watcher.id());
    end(watcher);
    responses.send(
        stream, responses.response(watcher.id(), now()).setCanceled(true).setCancelReason(reason));
  }

  boolean maybeCancelCompacted(Watcher watcher, long compacted) {
    if (watcher.next() >= compacted) {
      return false;
    }
    cancelAsCompacted(watcher, compacted, "");
    return true;
  }

  /// Ends a watcher in the one way that every client takes for "read the keys again".
  void cancelAsCompacted(Watcher watcher, long revision, String reason) {
    WatchStream stream = watcher.stream();
    stream.remove(watcher.id());
    end(watcher);
    responses.send(
        stream,
        responses
            .response(watcher.id(), 0)
            .setCanceled(true)
            .setCompactRevision(revision)
            .setCancelReason(reason));
  }

  void end(Watcher watcher) {
    leaveWide(watcher);
    move(watcher, Place.ENDED);
    notified.remove(watcher);
    counters.watchers.decrement();
    bytes.addAndGet(-watcher.options().bytes());
    count--;
    if (watcher.options().previous()) {
      previousWanted.remove(watcher);
    }
    maybeDeactivate();
  }

  /// Removes a closed stream and ends its watchers.
  void endAll(WatchStream stream) {
    streams.remove(stream);
    stream.watchers().forEach(this::end);
    // A queued parcel references the stream, and would keep the watchers' keys in memory.
    stream.watchers().clear();

    counters.watchStreams.decrement();
  }

  void leaveWide(Watcher watcher) {
    WideRevision at = watcher.wide();
    if (at != null) {
      at.memory.close();
      watcher.setWide(null);
    }
  }

  /// The newest revision, which may be ahead of the events that the hub has seen.
  long now() {
    return Math.max(revision, source.revision());
  }
}
