package io.kvorum.bench.kubernetes;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/// A unary call whose future completes on the connection's event loop.
final class FutureCall<R> implements StreamObserver<R> {

  private final CompletableFuture<R> response = new CompletableFuture<>();

  private FutureCall() {}

  /// Starts a call without a deadline. A timer for each call would cost the generator too much.
  static <Q, R> CompletableFuture<R> start(
      Channel channel, MethodDescriptor<Q, R> method, Q request) {
    return start(channel.newCall(method, CallOptions.DEFAULT), request);
  }

  static <Q, R> CompletableFuture<R> start(ClientCall<Q, R> call, Q request) {
    var observer = new FutureCall<R>();
    ClientCalls.asyncUnaryCall(call, request, observer);
    return observer.response;
  }

  static String describe(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    return status.getDescription() == null
        ? failure.toString()
        : status.getCode() + ": " + status.getDescription();
  }

  @Override
  public void onNext(R value) {
    response.complete(value);
  }

  @Override
  public void onError(Throwable failure) {
    response.completeExceptionally(failure);
  }

  @Override
  public void onCompleted() {
    // The response has completed the future.
  }
}
