package io.kvorum.node.proxy.grpc;

import io.kvorum.node.proto.etcd.ResponseHeader;
import org.jspecify.annotations.Nullable;

/// Answers a client's progress requests for a whole [ClientWatchStream].
///
/// It asks both the client's own stream and the shared watches. If no watch has moved between the
/// two meanwhile, the lower revision holds for all watches. Otherwise it asks again.
final class ProgressRequests {

  /// Answers about progress that may be owed.
  private static final int MAX_PROGRESS_OWED = 1_000;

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
    owed = Math.min(owed + 1, MAX_PROGRESS_OWED);
    if (asking) {
      repeat();
    } else {
      goOn();
    }
  }

  /// What a member was asked may have been passed over: it says nothing while it is behind.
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

  /// A watch has moved: what is known of own stream and shared watches may not hold for it.
  void disturb() {
    disturbed = true;
  }

  /// Something has come that may have been in the way of asking.
  void maybeGoOn() {
    if (!asking) {
      goOn();
    }
  }

  /// Asks, unless watches are on their way. What the own stream says while a watch is being opened
  /// there may be from before it, and does not hold for it.
  void goOn() {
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
      goOn();
      return;
    }
    for (; owed > 0; owed--) {
      stream.sendProgress(lowest);
    }
  }
}
