package io.kvorum.node.server.api;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.Request;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ApiErrors;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A pending unary call. It turns failures into errors; subclasses build the response.
public abstract class UnaryCall<T> extends PendingCall {
  public final Backend backend;
  private final @Nullable StreamObserver<T> client;
  public final CallScope scope;

  /// The call's permit. It is closed when the call ends.
  public final Permit memory;

  /// Until when [#awaitFreshState] may find Raft full; 0 if it was not called.
  private long readDeadlineNanos;

  /// Work can fail after it has responded, and gRPC throws if a call is ended twice.
  private boolean hasEnded;

  /// @param client null if the call has not come by gRPC; the subclass then sends its response and
  ///   its errors
  protected UnaryCall(Backend backend, CallScope scope, @Nullable StreamObserver<T> client) {
    this.backend = backend;
    this.scope = scope;
    this.client = client;
    this.memory = scope.permit();
    if (client != null && !(client instanceof ServerCallStreamObserver)) {
      // A lock must be able to remove its key.
      scope.admit();
    }
  }

  /// Takes over a call, with its permit.
  protected UnaryCall(UnaryCall<T> call) {
    super(call.eventLoop());
    backend = call.backend;
    scope = call.scope;
    client = call.client;
    memory = call.memory;
  }

  /// Whose turn the call takes.
  public Flow flow() {
    return memory.flow();
  }

  @Override
  protected Object group() {
    return flow().group();
  }

  @Override
  protected CallScope countedFor() {
    return scope;
  }

  /// Handles a successful answer. It responds, or ends the call with [#fail].
  protected abstract void succeeded(Answer answer);

  @Override
  protected void answered(Answer answer) {
    switch (answer) {
      case Answer.TooManyRequests _ when mayReadAgain() ->
          scope.connection().retry(this::submitRead);
      case Answer.Rejected rejected -> {
        rejections().increment();
        fail(ApiErrors.of(rejected));
      }
      case Answer.Applied(Outcome.TenantFull(long used, long quota, long needed)) ->
          end(
              ApiError.TENANT_FULL.exception(
                  "it uses %d of %d bytes, and this write needs %d"
                      .formatted(used, quota, needed)));
      case Answer.Applied(Outcome.Failure failure) -> fail(ApiErrors.of(failure));
      case Answer.Applied _,
          Answer.ReadReady _,
          Answer.MembersChanged _,
          Answer.LeadershipMoved _ ->
          succeeded(answer);
    }
  }

  /// Asks for [Answer.ReadReady]. A full queue rejects it only after [ClientMemory#MAX_WAIT].
  protected void awaitFreshState() {
    readDeadlineNanos = System.nanoTime() + ClientMemory.MAX_WAIT.toNanos();
    submitRead();
  }

  private void submitRead() {
    backend.submit(new Request.ReadIndex(this));
  }

  private boolean mayReadAgain() {
    return readDeadlineNanos != 0 && isOpen() && System.nanoTime() - readDeadlineNanos < 0;
  }

  /// The memory for the response to its write; null if it has none of its own. It runs on the apply
  /// stage, before each attempt at the write.
  public @Nullable ResponseBudget beginResponse(byte[] entry) {
    return null;
  }

  /// Answers a write that was applied without its response.
  ///
  /// @param view that of the write's batch; the call takes it over
  public void respondLate(byte[] entry, Outcome.ResponseOmitted applied, ReadView view) {
    view.close();
    fail(ApiError.RESPONSE_OMITTED);
  }

  /// Answers the call from outside the stages, on the current thread.
  public final void completeWith(Answer answer) {
    answered(answer);
  }

  /// The counter to increment when the replica rejects this call.
  protected LongAdder rejections() {
    return backend.counters().proposalsFailed;
  }

  protected void respond(T response) {
    if (client != null && isOpen()) {
      client.onNext(response);
      hasEnded = true;
      client.onCompleted();
    }
    memory.closeAfterWrite();
  }

  /// Ends a call whose response was sent in chunks.
  public void endChunks() {
    if (client != null && isOpen()) {
      client.onCompleted();
    }
  }

  public void fail(ApiError error) {
    end(error.exception());
  }

  private void end(StatusRuntimeException error) {
    memory.close();
    if (client != null && isOpen() && !hasEnded) {
      hasEnded = true;
      client.onError(error);
    }
  }

  /// Queues work for other threads, or else fails the call and returns false.
  ///
  /// @param requestBytes the size of the request, if it can be large
  public boolean maybeQueue(Readers readers, long requestBytes, Runnable read) {
    return maybeQueue(readers, requestBytes, read, this::fail);
  }

  /// The same for work that must clean up if it throws.
  public boolean maybeQueue(
      Readers readers, long requestBytes, Runnable read, Consumer<ApiError> onFailure) {
    boolean queued = readers.offer(scope, requestBytes, read, onFailure);
    if (!queued) {
      fail(ApiError.TOO_MANY_REQUESTS);
    }
    return queued;
  }

  /// The same for work that is skipped if the client has left by then.
  public void runOn(Readers threads, long requestBytes, Runnable work) {
    maybeQueue(
        threads,
        requestBytes,
        () -> {
          if (isOpen()) {
            work.run();
          }
        });
  }

  /// Whether the client is still waiting. A cancelled call gets no response and is not an error.
  public boolean isOpen() {
    return !(client instanceof ServerCallStreamObserver<T> call && call.isCancelled());
  }

  public ResponseHeader header(long revision) {
    return backend.header(revision);
  }
}
