package io.kvorum.node.server.watch;

import java.util.ArrayList;
import java.util.List;

/// One watcher's progress through a revision that is read in parts, see [WideDelivery].
final class WideRevision {
  private final long revision;

  /// When it began to wait for its turn.
  private final long sinceNanos;

  private int nextSub;
  private List<SharedEvent> collected = new ArrayList<>();
  private long collectedBytes;
  private boolean begun;

  /// The client has some fragments and waits for the last.
  private boolean sentFragments;

  private boolean postponed;

  WideRevision(long revision, long nowNanos) {
    this.revision = revision;
    this.sinceNanos = nowNanos;
  }

  long revision() {
    return revision;
  }

  long sinceNanos() {
    return sinceNanos;
  }

  /// The sub-revision at which the next part starts.
  int nextSub() {
    return nextSub;
  }

  void advanceTo(int sub) {
    nextSub = sub;
    begun = true;
  }

  /// Whether some parts have been read, and sent or buffered.
  boolean isBegun() {
    return begun;
  }

  boolean hasSentFragments() {
    return sentFragments;
  }

  void setSentFragments() {
    sentFragments = true;
  }

  /// Whether it yielded its memory to other watchers, and waits for them to finish.
  boolean isPostponed() {
    return postponed;
  }

  void collect(List<SharedEvent> part, long bytes) {
    collected.addAll(part);
    collectedBytes += bytes;
  }

  long collectedBytes() {
    return collectedBytes;
  }

  List<SharedEvent> takeCollected() {
    List<SharedEvent> all = collected;
    forget();
    return all;
  }

  /// Starts over, later.
  void postpone() {
    forget();
    postponed = true;
    nextSub = 0;
    begun = false;
  }

  private void forget() {
    collected = new ArrayList<>();
    collectedBytes = 0;
  }
}
