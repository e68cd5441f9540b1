package io.kvorum.node.server.watch;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.server.watch.Watcher.Place;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Delivers revisions that have too many events for one page of history, such as a delete of a
/// million keys.
///
/// A watcher that accepts fragments gets each part as it is read. Any other watcher must get the
/// revision in one response, so the parts are buffered within the limit of [WholeRevisions].
final class WideDelivery {

  /// How long a watcher waits for the memory to buffer a wide revision.
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Watchers watchers;
  private final WatchResponses responses;
  private final WholeRevisions wholeRevisions;

  WideDelivery(Watchers watchers, WatchResponses responses, WholeRevisions wholeRevisions) {
    this.watchers = watchers;
    this.responses = responses;
    this.wholeRevisions = wholeRevisions;
  }

  /// Whether the watcher may take part in the next read.
  boolean mayContinue(Watcher watcher, WideRevision at, boolean first) {
    return at.isBegun()
        || watcher.options().fragment()
        || (wholeRevisions.hasRoom(at.isPostponed()) && (first || !at.isPostponed()));
  }

  /// Sends or buffers the part of a wide revision that was just read.
  ///
  /// @param part the watcher's share of the events
  void takePart(
      Watcher watcher, WideRevision at, List<SharedEvent> part, Outcome.EventPage events) {
    boolean whole = events.nextRevision() > at.revision();
    boolean taken =
        watcher.options().fragment()
            ? maybeSendPart(watcher, at, part, whole)
            : maybeCollect(watcher, at, part) && (!whole || maybeSendWhole(watcher, at));
    if (watcher.place() != Place.READING) {
      return;
    }
    if (taken && whole) {
      watchers.leaveWide(watcher);
      watcher.advanceTo(at.revision() + 1);
    } else if (taken) {
      at.advanceTo(events.nextSub());
    }
    if (watcher.stream().hasRoomForEvents()) {
      watchers.queueRead(watcher);
      return;
    }
    if (watcher.wide() != null) {
      postpone(watcher, at);
    }
    watchers.stall(watcher);
  }

  private boolean maybeSendPart(
      Watcher watcher, WideRevision at, List<SharedEvent> part, boolean whole) {
    if (!watcher.stream().hasRoomForEvents()) {
      return false;
    }
    if (!part.isEmpty() || (whole && at.hasSentFragments())) {
      at.setSentFragments();
      responses.sendEvents(watcher, part, at.revision(), !whole, watchers.revision());
    }
    return true;
  }

  /// Buffers a part. Without room the watcher yields to the others; if there are none, the revision
  /// can never fit and the watcher is cancelled.
  private boolean maybeCollect(Watcher watcher, WideRevision at, List<SharedEvent> part) {
    long bytes = 0;
    for (SharedEvent shared : part) {
      bytes += shared.event().bytes();
    }
    if (wholeRevisions.maybeTake(bytes)) {
      at.collect(part, bytes);
      return true;
    }
    if (wholeRevisions.isAlone(at.collectedBytes())) {
      watchers.cancel(watcher, CancelReason.tooWide(at.revision()));
    } else {
      postpone(watcher, at);
    }
    return false;
  }

  private boolean maybeSendWhole(Watcher watcher, WideRevision at) {
    if (!watcher.stream().hasRoomForEvents()) {
      postpone(watcher, at);
      return false;
    }
    long bytes = at.collectedBytes();
    List<SharedEvent> events = at.takeCollected();
    // The memory is released once the connection has accepted the response.
    watcher.stream().addWide(bytes);
    watcher.stream().setLagging(true);
    if (!events.isEmpty()) {
      responses.sendEvents(watcher, events, at.revision(), false, watchers.revision());
    }
    return true;
  }

  /// Drops the buffered parts, to start over later. Fragments that were sent stay valid.
  void postpone(Watcher watcher, WideRevision at) {
    if (!watcher.options().fragment()) {
      wholeRevisions.give(at.collectedBytes());
      at.postpone();
    }
  }

  /// Cancels watchers that have waited too long for memory that slow clients hold.
  void cancelOverdue() {
    long now = System.nanoTime();
    for (Watcher watcher : List.copyOf(watchers.wide)) {
      WideRevision at = watcher.wide();
      if (at != null && at.isPostponed() && now - at.sinceNanos() > MAX_WAIT_NANOS) {
        watchers.cancel(watcher, CancelReason.tooWide(at.revision()));
      }
    }
  }
}
