package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.server.api.watch.Watcher.Place;
import io.kvorum.node.transport.logging.Protection;
import java.util.List;

/// Delivers revisions that have too many events for one page of history, such as a delete of a
/// million keys.
///
/// A watcher that accepts fragments gets each part as it is read. Any other watcher must get the
/// revision in one response, so the parts are collected first. If memory runs short meanwhile, the
/// watcher drops them, waits for its turn and starts over.
final class OversizedDelivery {

  private final Watchers watchers;
  private final WatchResponses responses;

  OversizedDelivery(Watchers watchers, WatchResponses responses) {
    this.watchers = watchers;
    this.responses = responses;
  }

  /// Sends or buffers the part of an oversized revision that was just read.
  ///
  /// @param part the watcher's share of the events
  void takePart(
      Watcher watcher, OversizedRevision at, List<SharedEvent> part, Outcome.EventPage events) {
    boolean whole = events.nextRevision() > at.revision();
    boolean taken =
        watcher.takesFragments()
            ? maybeSendPart(watcher, at, part, whole)
            : maybeCollect(watcher, at, part);
    if (watcher.place() != Place.READING) {
      return;
    }
    if (taken && whole) {
      sendCollected(watcher, at);
      watchers.leaveOversized(watcher);
      watcher.advanceTo(at.revision() + 1);
    } else if (taken) {
      at.advanceTo(events.nextSub());
    }
    watchers.queueRead(watcher);
  }

  private boolean maybeSendPart(
      Watcher watcher, OversizedRevision at, List<SharedEvent> part, boolean whole) {
    if (!responses.maybeReserve(watcher, part)) {
      return false;
    }
    if (!part.isEmpty() || (whole && at.hasSentFragments())) {
      at.setSentFragments();
      responses.sendEvents(watcher, part, at.revision(), !whole, at.revision());
    }
    return true;
  }

  /// Buffers a part. A watcher is cancelled only if the revision would not fit even alone.
  private boolean maybeCollect(Watcher watcher, OversizedRevision at, List<SharedEvent> part) {
    if (!watcher.stream().isFreeFor(watcher.id())) {
      // The watcher that is between fragments may need this memory to finish.
      var _ = at.takeCollected();
      at.memory.release();
      return false;
    }
    if (at.maybeCollect(part, watcher.wantsPrevious())) {
      return true;
    }
    var _ = at.takeCollected();
    if (!at.budget().maybeRetry(() -> responses.wake(watcher.stream()), null)) {
      watcher.stream()
          .protections()
          .record(
              Protection.RESPONSE_SIZE, at.memory.flow(), "a revision is too large for its watch");
      watchers.cancelAsCompacted(
          watcher, at.revision() + 1, CancelReason.OVERSIZED.text(at.revision()));
    }
    return false;
  }

  private void sendCollected(Watcher watcher, OversizedRevision at) {

    List<EncodedEvent> events = at.takeCollected();
    if (!events.isEmpty()) {
      responses.sendWhole(watcher, events, at.memory.needed(), at.revision());
      watcher.setResumesAt(at.revision() + 1);
      watcher.stream().hold(at.memory);
      at.memory = watcher.stream().permit();
    }
  }
}
