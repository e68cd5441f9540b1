package io.kvorum.node.server.v2;

import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.server.api.Backend;
import io.kvorum.node.server.stage.PendingCall;
import io.netty.util.concurrent.EventExecutor;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// On the leader, proposes the deletion of expired nodes. Runs on the Raft loop.
final class V2Expiry {

  private static final long LOOK_MILLIS = 500;

  private final Backend backend;
  private final LongSupplier nanosNow;
  private boolean proposed;

  /// @param nanosNow nanoseconds since the epoch
  V2Expiry(Backend backend, LongSupplier nanosNow) {
    this.backend = backend;
    this.nanosNow = nanosNow;
  }

  void start(EventExecutor loop) {
    Timers.every(loop, LOOK_MILLIS, TimeUnit.MILLISECONDS, this::look);
  }

  private void look() {
    if (proposed || backend.leader().memberId() != backend.memberId()) {
      return;
    }
    OptionalLong next;
    try (ReadView view = backend.retainView()) {
      next = view.v2().nextExpiration();
    }
    long now = nanosNow.getAsLong();
    if (next.isEmpty() || next.getAsLong() > now) {
      return;
    }
    proposed = true;
    backend.propose(
        new V2Command.Expire(now),
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {
            proposed = false;
          }
        });
  }
}
