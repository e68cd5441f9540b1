package io.kvorum.node.server.api.lock;

import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.proto.lock.LockRequest;
import io.kvorum.node.proto.lock.LockResponse;
import io.kvorum.node.proto.lock.UnlockRequest;
import io.kvorum.node.proto.lock.UnlockResponse;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.Optional;

/// The Lock service. The owner of the oldest key under a name holds the lock while its lease lives.
final class LockService extends LockGrpc.LockImplBase {
  private final LocalKvClient.Parts parts;
  private final WaitingCalls calls;

  LockService(LocalKvClient.Parts parts, WaitingCalls calls) {
    this.parts = parts;
    this.calls = calls;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> client) {
    var store = new LocalKvClient(parts);
    calls.answer(request, request.getLease(), client, () -> lock(store, request));
  }

  private static LockResponse lock(LocalKvClient store, LockRequest request)
      throws InterruptedException {
    long lease = SessionLeases.orGranted(store, request.getLease());
    WaitQueue.Ownership ownership =
        new WaitQueue(store, request.getName())
            .acquire(lease, Optional.empty(), ApiError.LOCK_SESSION_EXPIRED);
    return LockResponse.newBuilder().setHeader(ownership.won()).setKey(ownership.key()).build();
  }

  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> client) {
    var store = new LocalKvClient(parts);
    calls.answer(
        request,
        client,
        () ->
            UnlockResponse.newBuilder()
                .setHeader(store.delete(request.getKey()).getHeader())
                .build());
  }
}
