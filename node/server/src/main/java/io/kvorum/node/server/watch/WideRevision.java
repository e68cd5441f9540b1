package io.kvorum.node.server.watch;

import io.kvorum.node.server.watch.EventWriter.Written;
import java.util.ArrayList;
import java.util.List;

/// One watcher's progress through a revision that is read in parts, see [WideDelivery].
final class WideRevision {
  private final long revision;

  /// When it began to wait for its turn.
  private final long sinceNanos;

  private int nextSub;
  private List<Written> collected = new ArrayList<>();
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

  /// The change of the revision that the next part begins with.
  int nextSub() {
    return nextSub;
  }

  void advanceTo(int sub) {
    nextSub = sub;
    begun = true;
  }

  /// Whether parts of it have been read, and are with the client or collected.
  boolean isBegun() {
    return begun;
  }

  boolean hasSentFragments() {
    return sentFragments;
  }

  void setSentFragments() {
    sentFragments = true;
  }

  /// Whether it had to give way to others, and waits until they are done.
  boolean isPostponed() {
    return postponed;
  }

  void collect(List<Written> part, long bytes) {
    collected.addAll(part);
    collectedBytes += bytes;
  }

  long collectedBytes() {
    return collectedBytes;
  }

  List<Written> takeCollected() {
    List<Written> all = collected;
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
