package io.kvorum.node.ctl.migrate;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.ctl.client.RemoteStore;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Sends a bounded number of transactions without waiting for their responses.
final class TxnPipeline {

  /// The maximum in flight: enough to keep the server's disk busy.
  static final int MAX = 32;

  /// A transaction in flight.
  record Sent(TxnRequest request, ListenableFuture<TxnResponse> answer) {

    /// Waits for the response. Returns null if the outcome is unknown.
    @Nullable TxnResponse await() throws CtlFailure {
      try {
        return answer.get();
      } catch (InterruptedException e) {
        throw CtlFailure.interrupted();
      } catch (ExecutionException e) {
        Status status =
            e.getCause() instanceof StatusRuntimeException refused
                ? refused.getStatus()
                : Status.fromThrowable(e);
        return switch (status.getCode()) {
          // The retry reports the error if it persists.
          case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNAUTHENTICATED -> null;
          default -> throw CtlFailure.error(RpcErrors.text(status));
        };
      }
    }
  }

  private final RemoteStore store;
  private final Duration timeout;
  private final Deque<Sent> sent = new ArrayDeque<>();

  TxnPipeline(RemoteStore store, Duration timeout) {
    this.store = store;
    this.timeout = timeout;
  }

  /// Sends an idempotent transaction that may be reordered with the others in flight.
  void send(TxnRequest request) throws CtlFailure, IOException {
    if (sent.size() >= MAX) {
      settle(sent.remove());
    }
    sent.add(start(request));
  }

  Sent start(TxnRequest request) {
    return new Sent(
        request,
        KVGrpc.newFutureStub(store.client().stream())
            .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .txn(request));
  }

  /// Waits until all transactions are committed.
  void drain() throws CtlFailure, IOException {
    while (!sent.isEmpty()) {
      settle(sent.remove());
    }
  }

  private void settle(Sent oldest) throws CtlFailure, IOException {
    if (oldest.await() == null) {
      var _ = store.commit(oldest.request());
    }
  }
}
