package io.kvorum.node.server.watch;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.watch.Watcher.Place;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/// All watchers of the hub, each in one [Watcher.Place]. Every change of place goes through here.
///
/// Only the hub's thread uses it, except for [#isActive] and [#bytes].
final class Watchers {

  private final WatchSource source;
  private final WatchResponses responses;
  private final WholeRevisions wholeRevisions;
  private final MemberCounters counters;

  final Set<WatchStream> streams = new LinkedHashSet<>();
  final WatcherIndex synced = new WatcherIndex();
  final Set<Watcher> behind = new LinkedHashSet<>();
  final Set<Watcher> wide = new LinkedHashSet<>();

  /// The watchers that asked for periodic progress notifications.
  final Set<Watcher> notified = new LinkedHashSet<>();

  private final AtomicLong bytes = new AtomicLong();
  private int count;

  /// Whether there are watchers. It is set before the first watcher reads the current revision, and
  /// read after a view is published. So either the hub gets a batch or the watcher starts after it.
  private volatile boolean active;

  /// Every event up to this revision has been offered to the synced watchers.
  private long revision;

  Watchers(
      WatchSource source,
      WatchResponses responses,
      WholeRevisions wholeRevisions,
      MemberCounters counters) {
    this.source = source;
    this.responses = responses;
    this.wholeRevisions = wholeRevisions;
    this.counters = counters;
    this.revision = source.revision();
  }

  long revision() {
    return revision;
  }

  void advanceTo(long next) {
    revision = next;
  }

  boolean isActive() {
    return active;
  }

  /// Makes the apply stage send its batches, from the current revision on.
  void activate() {
    active = true;
    revision = now();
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
      case BEHIND -> behind.add(watcher);
      case WIDE -> wide.add(watcher);
      case ENDED -> counters.slowWatchers.decrement();
      case READING, STALLED -> {}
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

  /// Queues the watcher for the next read of history.
  void queueRead(Watcher watcher) {
    move(watcher, watcher.wide() == null ? Place.BEHIND : Place.WIDE);
  }

  /// Resumes the stalled watchers of a stream that has room again.
  void resume(WatchStream stream) {
    if (stream.isClosed() || !stream.hasRoomForEvents()) {
      return;
    }
    stream.setLagging(false);
    wholeRevisions.give(stream.takeWide());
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
    WatchStream stream = watcher.stream();
    stream.remove(watcher.id());
    end(watcher);
    responses.send(
        stream,
        responses.response(watcher.id(), 0).setCanceled(true).setCompactRevision(compacted));
    return true;
  }

  void end(Watcher watcher) {
    leaveWide(watcher);
    move(watcher, Place.ENDED);
    notified.remove(watcher);
    counters.watchers.decrement();
    bytes.addAndGet(-watcher.options().bytes());
    count--;
    if (count == 0) {
      active = false;
    }
  }

  /// Removes a closed stream and ends its watchers.
  void endAll(WatchStream stream) {
    streams.remove(stream);
    stream.watchers().forEach(this::end);
    // A queued parcel references the stream, and would keep the watchers' keys in memory.
    stream.watchers().clear();
    wholeRevisions.give(stream.takeWide());
    counters.watchStreams.decrement();
  }

  void leaveWide(Watcher watcher) {
    WideRevision at = watcher.wide();
    if (at != null) {
      wholeRevisions.give(at.collectedBytes());
      watcher.setWide(null);
    }
  }

  /// The newest revision, which may be ahead of the events that the hub has seen.
  long now() {
    return Math.max(revision, source.revision());
  }
}
