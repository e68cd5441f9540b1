package io.kvorum.node.server.api.watch;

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
    long next = watchers.revision() + 1;
    if (stream.synced < stream.watchers().size()
        || (stream.latestStart > next && stream.watchers().stream().anyMatch(this::isAhead))) {
      return false;
    }
    stream.latestStart = next;
    return true;
  }

  /// Its client would resume at the hub's revision, and get events from before its position.
  private boolean isAhead(Watcher watcher) {
    return watcher.next() > watchers.revision() + 1;
  }

  void notifyIdle() {
    for (WatchStream stream : watchers.notified) {
      if (stream.notifyFrom == null) {
        stream.notifyFrom = Long.MIN_VALUE;
      }
      resume(stream);
    }
  }

  /// A client may not expect a response without events. These would get one anyway: a cancellation.
  void prepareResumption() {
    for (WatchStream stream : watchers.streams) {
      stream.isEnding = true;
      stream.notifyFrom = Long.MIN_VALUE;
      resume(stream);
    }
  }

  /// Continues a round of notifications while the stream has room, so that they do not pile up.
  void resume(WatchStream stream) {
    if (stream.notifyFrom == null) {
      return;
    }
    long now = System.nanoTime();
    for (Watcher watcher : stream.watchersFrom(stream.notifyFrom)) {
      boolean isDue =
          stream.isEnding
              ? watcher.resumesAt() < source.compactRevision()
              : watcher.wantsProgress() && now - watcher.lastSentNanos() > intervalNanos;
      if (isDue && watcher.isSynced() && !isAhead(watcher)) {
        if (!watcher.hasRoom()) {
          stream.notifyFrom = watcher.id();
          stream.setLagging(true);
          return;
        }
        watcher.sent(now);
        watcher.setResumesAt(watchers.revision() + 1);
        responses.send(stream, responses.response(watcher.id(), watchers.revision()));
      }
    }
    stream.notifyFrom = null;
    stream.isEnding = false;
  }

  void forget(WatchStream stream) {
    pending.removeIf(asked -> asked.stream() == stream);
  }

  int pendingRequests() {
    return pending.size();
  }
}
