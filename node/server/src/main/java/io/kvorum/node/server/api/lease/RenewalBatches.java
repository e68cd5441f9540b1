package io.kvorum.node.server.api.lease;

import io.kvorum.node.server.pipeline.Mailbox;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Forwards a follower's renewals to the leader in batches. A call for each would keep the Raft
/// loops of both busy.
///
/// A lease for which the leader has to wait gets a call of its own, so it delays no other.
final class RenewalBatches {
  /// The leader renews this many in less than a millisecond.
  static final int MAX_RENEWALS = 1_024;

  /// While this many batches are under way, renewals gather for the next.
  static final int MAX_UNDER_WAY = 4;

  private final LeaderCalls calls;
  private final LongSupplier leaderId;
  private final Executor loop;

  /// [KeepAlives] bounds their number.
  private final Mailbox<Renewal> arrived = new Mailbox<>(Integer.MAX_VALUE);

  /// This field and the next are confined to the loop.
  private final ArrayDeque<Renewal> waiting = new ArrayDeque<>();

  private int underWay;

  private record Renewal(long id, CompletableFuture<Long> ttl) {}

  /// @param loop the thread on which `calls` completes its futures
  RenewalBatches(LeaderCalls calls, LongSupplier leaderId, Executor loop) {
    this.calls = calls;
    this.leaderId = leaderId;
    this.loop = loop;
  }

  /// Like [LeaderCalls#renew]. Any thread may call it.
  CompletableFuture<Long> renew(long id) {
    var ttl = new CompletableFuture<Long>();
    if (arrived.add(new Renewal(id, ttl)) == Mailbox.Offer.FIRST) {
      loop.execute(this::sendWaiting);
    }
    return ttl.thenCompose(seconds -> seconds > 0 ? ttl : calls.renew(leaderId.getAsLong(), id));
  }

  private void sendWaiting() {
    if (underWay < MAX_UNDER_WAY) {
      arrived.drain(waiting::add);
    }
    while (underWay < MAX_UNDER_WAY && !waiting.isEmpty()) {
      var batch = new ArrayList<Renewal>();
      while (batch.size() < MAX_RENEWALS && !waiting.isEmpty()) {
        batch.add(waiting.remove());
      }
      send(batch);
    }
  }

  private void send(List<Renewal> batch) {
    underWay++;
    var _ =
        calls
            .renewBatch(leaderId.getAsLong(), batch.stream().map(Renewal::id).toList())
            .whenComplete((ttls, failure) -> {
              underWay--;
              loop.execute(this::sendWaiting);
              for (int i = 0; i < batch.size(); i++) {
                if (failure == null) {
                  batch.get(i).ttl().complete(i < ttls.size() ? ttls.get(i) : 0);
                } else {
                  batch.get(i).ttl().completeExceptionally(failure);
                }
              }
            });
  }
}
