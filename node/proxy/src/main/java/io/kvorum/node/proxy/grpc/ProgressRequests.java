package io.kvorum.node.proxy.grpc;

import io.kvorum.node.proto.etcd.ResponseHeader;
import org.jspecify.annotations.Nullable;

/// Answers a client's progress requests for a whole [ClientWatchStream].
///
/// It asks both the client's own stream and the shared watches. If no watch has moved between the
/// two meanwhile, the lower revision holds for all watches. Otherwise it asks again.
final class ProgressRequests {

  /// The limit of unanswered progress requests.
  private static final int MAX_PENDING_PROGRESS = 1_000;

  private final ClientWatchStream stream;

  private int owed;
  private boolean asking;
  private boolean disturbed;
  private boolean ownAwaited;
  private boolean sharedAwaited;
  private @Nullable ResponseHeader lowest;

  ProgressRequests(ClientWatchStream stream) {
    this.stream = stream;
  }

  void ask() {
    owed = Math.min(owed + 1, MAX_PENDING_PROGRESS);
    if (asking) {
      repeat();
    } else {
      resume();
    }
  }

  /// Repeats the pending requests. A member ignores them while a watch is behind.
  private void repeat() {
    if (ownAwaited) {
      stream.askOwnStreamAgain();
    }
    if (sharedAwaited) {
      stream.askShared();
    }
  }

  boolean needsOwnStream() {
    return ownAwaited;
  }

  /// Records that a watch has moved, so that the pending answers may not cover it.
  void disturb() {
    disturbed = true;
  }

  /// Tries again after an event that may have unblocked the request.
  void maybeResume() {
    if (!asking) {
      resume();
    }
  }

  /// Sends the request, unless watches are opening or moving. Progress that the own stream reports
  /// while a watch opens may predate that watch.
  void resume() {
    asking = false;
    ownAwaited = false;
    sharedAwaited = false;
    if (owed == 0 || !stream.isSettled()) {
      return;
    }
    asking = true;
    disturbed = false;
    lowest = null;
    sharedAwaited = stream.usesShared();
    ownAwaited = !sharedAwaited || stream.usesOwnStream();
    if (sharedAwaited) {
      stream.askShared();
    }
    if (ownAwaited) {
      stream.askOwnStream();
    }
  }

  void ownReached(ResponseHeader reached) {
    if (ownAwaited) {
      ownAwaited = false;
      reached(reached);
    }
  }

  void sharedReached(ResponseHeader reached) {
    if (sharedAwaited) {
      sharedAwaited = false;
      reached(reached);
    }
  }

  private void reached(ResponseHeader reached) {
    if (lowest == null || reached.getRevision() < lowest.getRevision()) {
      lowest = reached;
    }
    if (ownAwaited || sharedAwaited) {
      return;
    }
    asking = false;
    if (disturbed || stream.isLagging()) {
      resume();
      return;
    }
    stream.sendProgress(lowest, owed);
    owed = 0;
  }
}
