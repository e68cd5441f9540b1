package io.kvorum.node.server.cluster.peer;

import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.kvorum.node.transport.rpc.Methods;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// Tells a client that has connected to the peer port to use the client port.
final class WrongPortHandler extends HandlerRegistry {

  private static final Status ELSEWHERE =
      Status.UNIMPLEMENTED.withDescription(
          "this is the peer port (--listen-peer-urls); clients must use the client"
              + " port (--listen-client-urls)");

  /// Requests are not read.
  private static final MethodDescriptor.Marshaller<Object> UNREAD =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(Object value) {
          return new ByteArrayInputStream(new byte[0]);
        }

        @Override
        public Object parse(InputStream stream) {
          return stream;
        }
      };

  @Override
  public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
      String method, @Nullable String authority) {
    if (!Methods.isRejectedOnPeerPort(method)) {
      return null;
    }
    MethodDescriptor<Object, Object> descriptor =
        MethodDescriptor.newBuilder(UNREAD, UNREAD)
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName(method)
            .build();
    return ServerMethodDefinition.create(
        descriptor,
        (call, headers) -> {
          call.close(ELSEWHERE, new Metadata());
          return new ServerCall.Listener<>() {};
        });
  }
}
