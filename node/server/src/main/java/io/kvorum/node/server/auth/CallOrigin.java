package io.kvorum.node.server.auth;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// Tells handlers the address that a call came from.
final class CallOrigin implements ServerInterceptor {
  private static final Context.Key<SocketAddress> KEY = Context.key("origin");

  /// Returns the caller's address, or null if the connection was already closed.
  static @Nullable SocketAddress current() {
    return KEY.get();
  }

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    SocketAddress origin = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return Contexts.interceptCall(Context.current().withValue(KEY, origin), call, headers, next);
  }
}
