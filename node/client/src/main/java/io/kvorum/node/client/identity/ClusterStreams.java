package io.kvorum.node.client.identity;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// The streams of a channel, so that they can be ended when it follows another cluster. gRPC keeps
/// a connection for as long as it has a stream, so a watch would stay with the former cluster.
final class ClusterStreams implements ClientInterceptor {

  private static final Status REPLACED =
      Status.UNAVAILABLE.withDescription("the endpoints lead to another cluster now");

  private final Set<Context.CancellableContext> open = ConcurrentHashMap.newKeySet();

  /// The cluster that the streams are with; 0 if none is known yet.
  private long clusterId;

  boolean isEmpty() {
    return open.isEmpty();
  }

  /// Ends all streams if this is not their cluster. Only the channel's balancer calls it.
  void follow(long id) {
    if (clusterId != 0 && clusterId != id) {
      List.copyOf(open).stream().filter(open::remove).forEach(Context.CancellableContext::close);
    }
    clusterId = id;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    if (method.getType() == MethodDescriptor.MethodType.UNARY) {
      return next.newCall(method, options);
    }
    return new TrackedCall<>(() -> next.newCall(method, options));
  }

  /// A stream in its own context. Unlike a call, a context may be cancelled by any thread.
  private final class TrackedCall<Q, R> extends ForwardingClientCall<Q, R> {
    private final Context caller = Context.current();
    private final Context.CancellableContext own = caller.withCancellation();
    private final ClientCall<Q, R> call;

    TrackedCall(Supplier<ClientCall<Q, R>> creation) {
      Context previous = own.attach();
      try {
        call = creation.get();
      } finally {
        own.detach(previous);
      }
    }

    @Override
    protected ClientCall<Q, R> delegate() {
      return call;
    }

    /// The listener runs in the caller's context, or the calls that it starts would end with this.
    @Override
    public void start(Listener<R> listener, Metadata headers) {
      open.add(own);
      super.start(
          new Listener<>() {
            @Override
            public void onHeaders(Metadata received) {
              caller.run(() -> listener.onHeaders(received));
            }

            @Override
            public void onMessage(R message) {
              caller.run(() -> listener.onMessage(message));
            }

            @Override
            public void onReady() {
              caller.run(listener::onReady);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              Status end = open.remove(own) ? status : REPLACED;
              own.close();
              caller.run(() -> listener.onClose(end, trailers));
            }
          },
          headers);
    }
  }
}
