package io.kvorum.node.server.watch;

import java.util.ArrayDeque;

/// Tells clients up to which revision they have all events: on request, and periodically for idle
/// watchers.
final class ProgressNotifier {

  private final Watchers watchers;
  private final WatchResponses responses;
  private final WatchSource source;
  private final long intervalNanos;
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  private record Pending(WatchStream stream, long revision) {}

  ProgressNotifier(
      Watchers watchers, WatchResponses responses, WatchSource source, long intervalNanos) {
    this.watchers = watchers;
    this.responses = responses;
    this.source = source;
    this.intervalNanos = intervalNanos;
  }

  void request(WatchStream stream) {
    if (stream.isClosed() || stream.watchers().isEmpty()) {
      // There is nothing to report, and without watchers the hub may never reach the revision.
      return;
    }
    pending.add(new Pending(stream, source.revision()));
    answer();
  }

  /// Answers each request once the hub has reached the revision at which it was made. A stream with
  /// a watcher that is behind gets no answer; its client asks again.
  void answer() {
    while (!pending.isEmpty() && pending.getFirst().revision() <= watchers.revision()) {
      WatchStream stream = pending.removeFirst().stream();
      if (!stream.isClosed() && !stream.watchers().isEmpty() && isUpToDate(stream)) {
        responses.send(stream, responses.response(WatchResponses.NO_WATCHER, watchers.revision()));
      }
    }
  }

  private boolean isUpToDate(WatchStream stream) {
    for (Watcher watcher : stream.watchers()) {
      if (!watcher.isSynced() || watcher.next() > watchers.revision() + 1) {
        return false;
      }
    }
    return true;
  }

  void notifyIdle() {
    long now = System.nanoTime();
    for (Watcher watcher : watchers.notified) {
      boolean due = now - watcher.lastSentNanos() > intervalNanos;
      // Notifications would pile up for a client that does not read.
      if (due && watcher.isSynced() && watcher.stream().hasRoomForEvents()) {
        watcher.sent(now);
        responses.send(watcher.stream(), responses.response(watcher.id(), watchers.revision()));
      }
    }
  }

  void forget(WatchStream stream) {
    pending.removeIf(asked -> asked.stream() == stream);
  }

  int pendingRequests() {
    return pending.size();
  }
}
