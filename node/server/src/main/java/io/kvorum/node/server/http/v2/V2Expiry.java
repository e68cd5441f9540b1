package io.kvorum.node.server.http.v2;

import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.server.pipeline.LatestView;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.status.RaftStatus;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// On the leader, proposes the deletion of expired nodes. Runs on the Raft loop.
final class V2Expiry {

  private final RaftStatus raft;
  private final LatestView views;
  private final Proposer proposer;
  private final LongSupplier nanosNow;
  private boolean proposed;

  /// @param nanosNow nanoseconds since the epoch
  V2Expiry(RaftStatus raft, LatestView views, Proposer proposer, LongSupplier nanosNow) {
    this.raft = raft;
    this.views = views;
    this.proposer = proposer;
    this.nanosNow = nanosNow;
  }

  void poll() {
    if (proposed || !raft.isLeader()) {
      return;
    }
    OptionalLong next;
    try (ReadView view = views.retain()) {
      next = view.v2().nextExpiration();
    }
    long now = nanosNow.getAsLong();
    if (next.isEmpty() || next.getAsLong() > now) {
      return;
    }
    proposed = true;
    proposer.propose(
        new V2Command.Expire(now),
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {
            proposed = false;
          }
        });
  }
}
