package io.kvorum.bench.load;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.util.concurrent.CompletableFuture;

/// A unary call whose future completes on the connection's event loop.
public final class FutureCall {

  private FutureCall() {}

  /// Starts a call without a deadline. A timer for each call would cost the generator too much.
  public static <Q, R> CompletableFuture<R> start(
      Channel channel, MethodDescriptor<Q, R> method, Q request) {
    return start(channel.newCall(method, CallOptions.DEFAULT), request);
  }

  public static <Q, R> CompletableFuture<R> start(ClientCall<Q, R> call, Q request) {
    var response = new CompletableFuture<R>();
    ClientCalls.asyncUnaryCall(
        call, request, new Receiver<>(response::complete, response::completeExceptionally));
    return response;
  }

  public static String describe(Throwable failure) {
    Status status = Status.fromThrowable(failure);
    return status.getDescription() == null
        ? failure.toString()
        : status.getCode() + ": " + status.getDescription();
  }
}
