package io.kvorum.node.transport.rpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.SecurityLevel;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Wraps services so that a malformed request fails with etcd's error. grpc-java would treat it as
/// a server bug and log a stack trace each time. It also begins a client's [CallScope].
public final class RequestDecoding {

  /// The limit on the parsed size of a batch of entries or copied changes. It is above any real
  /// batch, and does not follow the heap: a rejected batch would be sent again for ever.
  private static final long BATCH_OBJECT_BYTES = 16 << 20;

  /// The most bytes of unknown fields that are kept. It is enough for a newer client's options.
  private static final int MAX_UNKNOWN_BYTES = 32;

  private RequestDecoding() {}

  public static ServerServiceDefinition of(ServerServiceDefinition service, Machine machine) {
    var readable = ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    service.getMethods().forEach(method -> readable.addMethod(readable(method, machine)));
    return readable.build();
  }

  private static <Q, S> ServerMethodDefinition<Read<Q>, S> readable(
      ServerMethodDefinition<Q, S> method, Machine machine) {
    MethodDescriptor<Q, S> own = method.getMethodDescriptor();
    boolean inChunks = Methods.mayRespondInChunks(own.getFullMethodName());
    long maxObjectBytes =
        Methods.mayCarryBatches(own.getFullMethodName())
            ? BATCH_OBJECT_BYTES
            : machine.requests().aloneBytes();
    MethodDescriptor<Read<Q>, S> outer =
        own.toBuilder(
                new Reader<>(
                    own.getRequestMarshaller(),
                    measuredType(own),
                    maxObjectBytes,
                    Methods.carriesValues(own.getFullMethodName())),
                own.getResponseMarshaller())
            .setType(inChunks ? MethodDescriptor.MethodType.SERVER_STREAMING : own.getType())
            .build();
    ServerCallHandler<Q, S> handler = method.getServerCallHandler();
    return ServerMethodDefinition.create(
        outer,
        (call, headers) -> {
          var inner = new Call<>(call, own);
          Context context = contextOf(inner, headers, inChunks);
          Context before = context.attach();
          try {
            return new Listener<>(
                inner, context, handler.startCall(inner, headers), machine.protections());
          } finally {
            context.detach(before);
          }
        });
  }

  /// The context of a call's handler. It has no scope on the peer port.
  private static Context contextOf(ServerCall<?, ?> call, Metadata headers, boolean inChunks) {
    ConnectionMemory connection = call.getAttributes().get(ConnectionMemory.OF_TRANSPORT);
    if (connection == null) {
      return Context.current();
    }
    var transport = inChunks ? call.getAttributes().get(ResponseChunks.OF_TRANSPORT) : null;
    ResponseChunks chunks = transport == null ? null : transport.apply(call, headers);
    return CallScope.of(Context.current(), connection, chunks).context();
  }

  /// The request type for [ParsedSize]; null if the method has no protobuf schema.
  private static @Nullable Descriptor measuredType(MethodDescriptor<?, ?> method) {
    return method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema
        ? schema.getMethodDescriptor().getInputType()
        : null;
  }

  /// A decoded request, or why decoding failed.
  private sealed interface Read<Q> {
    record Message<Q>(Q message) implements Read<Q> {}

    record TooLarge<Q>() implements Read<Q> {}

    record Unreadable<Q>(String reason) implements Read<Q> {}
  }

  /// @param isAliasing whether the byte fields of a request are slices of one array
  private record Reader<Q>(
      MethodDescriptor.Marshaller<Q> own,
      @Nullable Descriptor type,
      long maxObjectBytes,
      boolean isAliasing)
      implements MethodDescriptor.Marshaller<Read<Q>> {
    @Override
    public InputStream stream(Read<Q> request) {
      throw new UnsupportedOperationException("requests are read here, not written");
    }

    @Override
    public Read<Q> parse(InputStream bytes) {
      try {
        if (type == null) {
          return new Read.Message<>(own.parse(bytes));
        }
        InputStream plain =
            bytes.markSupported() ? bytes : new ByteArrayInputStream(bytes.readAllBytes());
        // No byte makes more than one object, so a short request needs no measuring.
        boolean isShort = plain.available() <= maxObjectBytes / ParsedSize.MESSAGE_BYTES;
        return !isShort && ParsedSize.of(type, plain) > maxObjectBytes
            ? new Read.TooLarge<>()
            : new Read.Message<>(parseKnownFields(plain));
      } catch (IOException | RuntimeException unreadable) {
        Throwable cause = unreadable.getCause() == null ? unreadable : unreadable.getCause();
        return new Read.Unreadable<>(String.valueOf(cause.getMessage()));
      }
    }

    /// Drops unknown fields unless they are few. They take far more memory than their length.
    private Q parseKnownFields(InputStream bytes) throws IOException {
      if (!(own instanceof MethodDescriptor.PrototypeMarshaller<Q> typed
          && typed.getMessagePrototype() instanceof Message prototype)) {
        return own.parse(bytes);
      }
      int length = bytes.available();
      bytes.mark(length);
      CodedInputStream input = input(bytes, length);
      Message known =
          DiscardUnknownFieldsParser.wrap(prototype.getParserForType()).parseFrom(input);
      input.checkLastTagWas(0);
      int unknownBytes = length - known.getSerializedSize();
      if (isAliasing && unknownBytes > MAX_UNKNOWN_BYTES) {
        // Its slices would keep the dropped bytes in memory, and its size does not count them.
        return own.parse(known.toByteString().newInput());
      }
      if (unknownBytes <= 0 || unknownBytes > MAX_UNKNOWN_BYTES) {
        return typed.getMessageClass().cast(known);
      }
      bytes.reset();
      return own.parse(bytes);
    }

    private CodedInputStream input(InputStream bytes, int length) throws IOException {
      if (!isAliasing && length > Permit.SMALL_BYTES) {
        return CodedInputStream.newInstance(bytes);
      }
      var whole = new byte[length];
      int read = bytes.readNBytes(whole, 0, length);
      CodedInputStream input = UnsafeByteOperations.unsafeWrap(whole, 0, read).newCodedInput();
      input.enableAliasing(isAliasing);
      return input;
    }
  }

  /// The call as the handler sees it. After a decoding failure, the handler's output is dropped.
  private static final class Call<Q, S> extends ServerCall<Q, S> {
    private final ServerCall<Read<Q>, S> outer;
    private final MethodDescriptor<Q, S> method;
    private final Context context = Context.current();
    private volatile boolean ended;

    Call(ServerCall<Read<Q>, S> outer, MethodDescriptor<Q, S> method) {
      this.outer = outer;
      this.method = method;
    }

    @Override
    public void request(int messages) {
      outer.request(messages);
    }

    @Override
    public boolean isReady() {
      return outer.isReady();
    }

    @Override
    public void setOnReadyThreshold(int bytes) {
      outer.setOnReadyThreshold(bytes);
    }

    @Override
    public void setCompression(String compressor) {
      outer.setCompression(compressor);
    }

    @Override
    public void setMessageCompression(boolean enabled) {
      outer.setMessageCompression(enabled);
    }

    @Override
    public Attributes getAttributes() {
      return outer.getAttributes();
    }

    @Override
    public @Nullable String getAuthority() {
      return outer.getAuthority();
    }

    @Override
    public SecurityLevel getSecurityLevel() {
      return outer.getSecurityLevel();
    }

    @Override
    public MethodDescriptor<Q, S> getMethodDescriptor() {
      return method;
    }

    @Override
    public void sendHeaders(Metadata headers) {
      if (!ended) {
        outer.sendHeaders(headers);
      }
    }

    @Override
    public void sendMessage(S message) {
      if (!ended) {
        outer.sendMessage(message);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!ended) {
        Status sent = Methods.notRepeated(method.getFullMethodName(), status);
        GrpcMetrics.answered(context, sent);
        outer.close(sent, trailers);
      }
    }

    @Override
    public boolean isCancelled() {
      return ended || outer.isCancelled();
    }

    /// Fails the call with etcd's message, which differs for unary and streaming calls.
    void endUnreadable(String reason) {
      ended = true;
      boolean one = method.getType() == MethodDescriptor.MethodType.UNARY;
      String what =
          one
              ? "grpc: error unmarshalling request: "
              : "grpc: failed to unmarshal the received message: ";
      GrpcMetrics.answered(context, Status.CANCELLED);
      outer.close(Status.INTERNAL.withDescription(what + reason), new Metadata());
    }
  }

  /// Passes the call's events to its handler, in the handler's context.
  private static final class Listener<Q> extends ServerCall.Listener<Read<Q>> {
    private final Call<Q, ?> call;
    private final Context context;
    private final ServerCall.Listener<Q> handler;
    private final Protections protections;

    Listener(
        Call<Q, ?> call, Context context, ServerCall.Listener<Q> handler, Protections protections) {
      this.protections = protections;
      this.call = call;
      this.context = context;
      this.handler = handler;
    }

    @Override
    public void onMessage(Read<Q> request) {
      if (call.ended) {
        return;
      }
      Context before = context.attach();
      try {
        deliver(request);
      } finally {
        context.detach(before);
      }
    }

    private void deliver(Read<Q> request) {
      switch (request) {
        case Read.Message<Q>(Q message) -> handler.onMessage(message);
        case Read.TooLarge<Q> _ -> {
          protections.record(
              Protection.REQUEST_SIZE,
              call.getAttributes().get(ConnectionMemory.OF_TRANSPORT),
              "a request has too many fields");
          call.close(ApiError.REQUEST_TOO_LARGE.status(), new Metadata());
          call.ended = true;
          handler.onCancel();
        }
        case Read.Unreadable<Q>(String reason) -> {
          call.endUnreadable(reason);
          handler.onCancel();
        }
      }
    }

    @Override
    public void onHalfClose() {
      tell(ServerCall.Listener::onHalfClose);
    }

    @Override
    public void onCancel() {
      tell(ServerCall.Listener::onCancel);
    }

    @Override
    public void onComplete() {
      tell(ServerCall.Listener::onComplete);
    }

    @Override
    public void onReady() {
      tell(ServerCall.Listener::onReady);
    }

    private void tell(Consumer<ServerCall.Listener<Q>> event) {
      if (call.ended) {
        return;
      }
      Context before = context.attach();
      try {
        event.accept(handler);
      } finally {
        context.detach(before);
      }
    }
  }
}
