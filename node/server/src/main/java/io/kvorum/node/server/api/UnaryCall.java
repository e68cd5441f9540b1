package io.kvorum.node.server.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.stage.PendingCall;
import java.util.concurrent.atomic.LongAdder;

/// A pending unary call. It turns failures into errors; subclasses build the response.
public abstract class UnaryCall<T> extends PendingCall {
  protected final Backend backend;
  private final StreamObserver<T> client;

  protected UnaryCall(Backend backend, StreamObserver<T> client) {
    this.backend = backend;
    this.client = client;
  }

  /// Handles a successful answer. It responds, or ends the call with [#fail].
  protected abstract void succeeded(Answer answer);

  @Override
  protected void answered(Answer answer) {
    switch (answer) {
      case Answer.Refused refused -> {
        refusals().increment();
        fail(ApiErrors.of(refused));
      }
      case Answer.Applied(Outcome.Failure failure) -> fail(ApiErrors.of(failure));
      case Answer.Applied(Outcome.AnswerLeftOut _) -> fail(ApiError.ANSWER_LEFT_OUT);
      case Answer.Applied _,
          Answer.ReadReady _,
          Answer.MembersChanged _,
          Answer.LeadershipMoved _ ->
          succeeded(answer);
    }
  }

  /// Answers the call from outside the stages, on the current thread.
  public final void completeWith(Answer answer) {
    answered(answer);
  }

  /// The counter to increment when the replica rejects this call.
  protected LongAdder refusals() {
    return backend.counters().proposalsFailed;
  }

  protected void respond(T response) {
    if (isOpen()) {
      client.onNext(response);
      client.onCompleted();
    }
  }

  public void fail(ApiError error) {
    if (isOpen()) {
      client.onError(error.exception());
    }
  }

  /// Whether the client is still waiting. A cancelled call gets no response and is not an error.
  public boolean isOpen() {
    return !(client instanceof ServerCallStreamObserver<T> call && call.isCancelled());
  }

  public ResponseHeader header(long revision) {
    return ResponseHeaders.of(backend, revision);
  }
}
