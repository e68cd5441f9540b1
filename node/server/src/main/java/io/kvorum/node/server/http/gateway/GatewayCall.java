package io.kvorum.node.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.server.api.EncodedResponse;
import io.kvorum.node.server.api.audit.AuditLog;
import io.kvorum.node.server.api.kv.EncodedRange;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.http.HttpRequestHandler;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.Upload;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.ResponseChunks;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One gRPC call that arrived as an HTTP request.
///
/// ```
/// body -> frames -> message -> listener (handler)      only as the handler asks for messages
/// reply <- line or answer   <- sendMessage, close      from any thread, in order
/// ```
///
/// The call starts with its first message, so an invalid body never reaches the handler. Fields are
/// confined to the event loop, except the volatile and atomic ones, which handlers use elsewhere.
final class GatewayCall<Q, S> extends ServerCall<Q, S> implements HttpRequestHandler {

  /// The timeout for the body of a unary call, and for the first message of a stream.
  private static final long BODY_MILLIS = 60_000;

  private static final Status TOO_LATE =
      Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

  /// The call is not ready while this many bytes are queued for the client, as in grpc-java.
  private static final int READY_BYTES = 32 * 1024;

  /// A longer unary response is sent from its buffers, in chunks.
  private static final int MAX_COPIED_BYTES = 64 * 1024;

  private final ServerMethodDefinition<Q, S> method;
  private final Request request;
  private final Limits limits;
  private final ServerStreamTracer tracer;
  private final HttpReply reply;
  private final Message prototype;
  private final JsonFrames frames;

  /// Ends the call at the client's deadline.
  private final Timers.@Nullable Timer deadline;

  private final Context.CancellableContext cancellation;
  private final Context context;

  private volatile boolean cancelled;
  private final AtomicLong pendingBytes = new AtomicLong();
  private volatile int readyBytes = READY_BYTES;

  private ServerCall.@Nullable Listener<Q> listener;
  private @Nullable Q next;
  private int requested;
  private int received;
  private int sent;
  private boolean bodyEnded;
  private boolean halfClosed;
  private boolean delivering;
  private boolean begun;
  private boolean closed;
  private @Nullable ByteString response;
  private final Upload upload;

  /// The parts of a request other than its body.
  ///
  /// @param bodyBytes the most that one message can have
  record Request(
      Metadata metadata,
      HttpCall.Client client,
      String authority,
      GrpcTimeout timeout,
      int bodyBytes) {}

  /// @param maxMessageBytes the limit of a message as protobuf
  /// @param maxBodyBytes the limit of a message as JSON
  record Limits(int maxMessageBytes, int maxBodyBytes) {}

  GatewayCall(
      ServerMethodDefinition<Q, S> method,
      Request request,
      Limits limits,
      ServerStreamTracer tracer,
      HttpReply reply) {
    this.method = method;
    this.request = request;
    this.limits = limits;
    this.tracer = tracer;

    this.reply = reply;
    this.frames = new JsonFrames(limits.maxBodyBytes());
    this.upload = new Upload(reply.memory());
    this.prototype = prototype(method.getMethodDescriptor());
    this.cancellation = tracer.filterContext(Context.ROOT).withCancellation();
    ResponseChunks chunks = prototype instanceof RangeRequest ? new RangeChunks() : null;
    this.context = CallScope.of(cancellation, reply.memory(), chunks).context();

    this.deadline = deadline(request.timeout());
    reply.bodyWithin(BODY_MILLIS);
    reply.readMore();
  }

  private Timers.@Nullable Timer deadline(GrpcTimeout timeout) {
    return switch (timeout) {
      case GrpcTimeout.Unlimited _ -> null;
      case GrpcTimeout.Limited(long nanos) ->
          Timers.forClient(
              reply.loop(), Math.max(nanos, 0), TimeUnit.NANOSECONDS, () -> expire(TOO_LATE));
      case GrpcTimeout.Unreadable unreadable ->
          Timers.forClient(
              reply.loop(), 0, TimeUnit.NANOSECONDS, () -> expire(unreadable.status()));
    };
  }

  private static Message prototype(MethodDescriptor<?, ?> method) {
    if (method.getRequestMarshaller() instanceof MethodDescriptor.PrototypeMarshaller<?> marshaller
        && marshaller.getMessagePrototype() instanceof Message message) {
      return message;
    }
    throw Invariant.unreachable("every method of the API takes a protobuf message");
  }

  // ---- From the client

  @Override
  public void chunk(byte[] bytes) {
    upload.arrived(bytes.length);
    frames.add(bytes);
    if (listener == null) {
      reply.maybeExtendBodyTimeout(BODY_MILLIS, frames.length(), bytes.length);
    }
    if (!upload.hasYielded()
        || upload.mayRead(
            request.bodyBytes(), this::deliver, () -> fail(ApiError.TOO_MANY_REQUESTS.status()))) {
      deliver();
    }
  }

  @Override
  public void bodyEnded() {
    bodyEnded = true;
    deliver();
  }

  /// Delivers received messages, as many as the handler has requested.
  private void deliver() {
    if (delivering) {
      return;
    }
    if (deadline != null && deadline.isDue()) {
      // The deadline has passed and its task is about to run. Do not start more work.
      return;
    }
    delivering = true;
    try {
      while (!closed && !halfClosed && (next != null || parsed())) {
        ServerCall.Listener<Q> handler = started();
        Q message = next;
        if (closed || requested == 0 || message == null) {
          return;
        }
        next = null;
        requested--;
        tracer.inboundMessage(received++);
        inContext(() -> handler.onMessage(message));
        if (isUnaryRequest()) {
          halfClose(handler);
        } else {
          upload.release();
        }
      }
    } catch (MalformedBodyException malformed) {
      fail(Status.INVALID_ARGUMENT.withDescription(malformed.getMessage()));
    } catch (JsonFrames.TooLongException tooLong) {
      fail(tooLarge(limits.maxBodyBytes()));
    } finally {
      delivering = false;
    }
  }

  private boolean isUnaryRequest() {
    return method.getMethodDescriptor().getType().clientSendsOneMessage();
  }

  /// Parses the next message. If it is incomplete, reads more of the body and returns false.
  private boolean parsed() throws MalformedBodyException, JsonFrames.TooLongException {
    byte[] frame = frames.poll();
    if (frame == null) {
      if (!bodyEnded) {
        readMore();
        return false;
      }
      frame = frames.rest();
    }
    if (frame.length == 0) {
      if (!isUnaryRequest()) {
        halfClose(started());
        return false;
      }
      frame = new byte[] {'{', '}'};
    }
    upload.completed();
    Message message = MessageReader.read(frame, prototype, reply.memory().machine());
    if (message.getSerializedSize() > limits.maxMessageBytes()) {
      fail(tooLarge(message.getSerializedSize()));
      return false;
    }
    if (!isUnaryRequest()) {
      reply.bodyWithin(0);
    }
    @SuppressWarnings("unchecked") // the prototype is the method's own
    Q own = (Q) message;
    next = own;
    return true;
  }

  private Status tooLarge(int bytes) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (%d vs. %d)"
            .formatted(bytes, limits.maxMessageBytes()));
  }

  private void readMore() {
    if (frames.length() == 0) {
      // Blanks between messages hold no memory.
      upload.release();
    }
    if (frames.length() <= Permit.SMALL_BYTES
        || upload.mayRead(
            request.bodyBytes(),
            this::memoryGranted,
            () -> fail(ApiError.TOO_MANY_REQUESTS.status()))) {
      reply.readMore();
    } else {
      // The body timeout does not run while the call waits for memory.
      reply.bodyWithin(0);
    }
  }

  private void memoryGranted() {
    reply.bodyWithin(BODY_MILLIS);
    reply.readMore();
  }

  /// Returns the handler's listener, starting the call if necessary.
  private ServerCall.Listener<Q> started() {
    ServerCall.Listener<Q> handler = listener;
    if (handler != null) {
      return handler;
    }
    Context before = context.attach();
    try {
      handler = method.getServerCallHandler().startCall(this, request.metadata());
    } finally {
      context.detach(before);
    }
    listener = handler;
    if (closed) {
      completed(handler);
    } else {
      inContext(handler::onReady);
    }
    return handler;
  }

  private void halfClose(ServerCall.Listener<Q> handler) {
    if (!closed) {
      halfClosed = true;
      frames.dropChunk();
      // A JSON client must end its body, which says nothing about its watches.
      if (!(prototype instanceof WatchRequest)) {
        inContext(handler::onHalfClose);
      }
    }
  }

  @Override
  public void gone() {
    end(Status.CANCELLED);
  }

  @Override
  public void drain() {
    if (!halfClosed || !isUnaryResponse()) {
      fail(Status.UNAVAILABLE.withDescription("etcdserver: server stopped"));
    }
  }

  /// Fails the call from the server's side: sends the error and cancels the handler.
  private void fail(Status status) {
    if (!closed) {
      answerFailure(status);
      end(status);
    }
  }

  private void end(Status status) {
    if (closed) {
      return;
    }
    closed = true;
    cancelled = true;
    cancelDeadline();
    tracer.streamClosed(status);
    upload.release();
    cancellation.cancel(status.asRuntimeException());
    ServerCall.Listener<Q> handler = listener;
    if (handler != null) {
      inContext(handler::onCancel);
    }
  }

  /// Fails the call. If it has not started, even a stream gets a plain HTTP error.
  private void expire(Status status) {
    if (closed || listener != null) {
      fail(status);
    } else {
      reply.answer(HttpErrors.answer(status));
      end(status);
    }
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel();
    }
  }

  private void inContext(Runnable step) {
    Context before = context.attach();
    try {
      step.run();
    } catch (RuntimeException | Error failure) {
      fail(Status.UNKNOWN.withDescription("Application error processing RPC"));
      throw failure;
    } finally {
      context.detach(before);
    }
  }

  // ---- From the handler

  @Override
  public void request(int messages) {
    onLoop(() -> {
      requested += messages;
      if (listener != null) {
        deliver();
      }
    });
  }

  @Override
  public void sendHeaders(Metadata headers) {
    // Headers go out with the first message, so that an earlier failure can set the HTTP status.
  }

  @Override
  public void sendMessage(S given) {
    ByteBuf text =
        MessageWriter.write(
            given instanceof EncodedResponse encoded ? encoded.parts() : Stream.of((Message) given),
            !isUnaryResponse(),
            reply.memory().allocator());
    pendingBytes.addAndGet(text.readableBytes());
    onLoop(() -> send(text));
  }

  /// The chunks of a range consist of whole fields, so each can be converted alone.
  private final class RangeChunks implements ResponseChunks {
    private final MessageWriter writer = new MessageWriter(reply.memory().allocator());
    private int remainingBytes;

    @Override
    public void begin(int bytes) {
      remainingBytes = bytes;
      tracer.outboundMessage(0);
    }

    @Override
    public void write(ByteBuf chunk, Runnable written) {
      remainingBytes -= chunk.readableBytes();
      boolean isLast = remainingBytes == 0;
      ByteBuf text = writer.next(EncodedRange.parse(chunk.nioBuffer()), isLast);
      chunk.release();
      onLoop(() -> {
        if (closed) {
          text.release();
        } else {
          GatewayCall.this.begin();
          reply.writePart(text, isLast, written);
        }
      });
    }
  }

  private boolean isUnaryResponse() {
    return method.getMethodDescriptor().getType().serverSendsOneMessage();
  }

  private void send(ByteBuf text) {
    if (closed) {
      text.release();
      return;
    }
    tracer.outboundMessage(sent++);
    int bytes = text.readableBytes();
    if (isUnaryResponse() && bytes <= MAX_COPIED_BYTES) {
      response = UnsafeByteOperations.unsafeWrap(ByteBufUtil.getBytes(text));
      text.release();
    } else {
      begin();
      reply.write(text, () -> written(bytes));
    }
  }

  private void begin() {
    if (!begun) {
      begun = true;
      reply.begin(HttpAnswer.of(200, HttpAnswer.JSON, ByteString.EMPTY));
    }
  }

  private void written(int bytes) {
    long left = pendingBytes.addAndGet(-bytes);
    ServerCall.Listener<Q> handler = listener;
    if (!closed && handler != null && left < readyBytes && left + bytes >= readyBytes) {
      inContext(handler::onReady);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    onLoop(() -> close(status));
  }

  private void close(Status status) {
    if (closed) {
      return;
    }
    closed = true;
    cancelDeadline();
    GrpcMetrics.answered(context, status);
    tracer.streamClosed(status);
    upload.release();
    if (!status.isOk()) {
      answerFailure(status);
    } else if (response != null) {
      reply.answer(HttpAnswer.of(200, HttpAnswer.JSON, response));
    } else {
      begin();
      reply.end();
    }
    ServerCall.Listener<Q> handler = listener;
    if (handler != null) {
      completed(handler);
    }
  }

  private void completed(ServerCall.Listener<Q> handler) {
    inContext(handler::onComplete);
    cancellation.cancel(null);
  }

  private void answerFailure(Status status) {
    if (begun && isUnaryResponse()) {
      reply.breakOff();
    } else if (begun) {
      reply.write(Unpooled.wrappedBuffer(HttpErrors.line(status).toByteArray()), () -> {});
      reply.end();
    } else if (isUnaryResponse()) {
      reply.answer(HttpErrors.answer(status));
    } else {
      reply.answer(
          HttpAnswer.of(
              HttpErrors.httpStatus(status.getCode()), HttpAnswer.JSON, HttpErrors.line(status)));
    }
  }

  @Override
  public boolean isReady() {
    return !cancelled && pendingBytes.get() < readyBytes;
  }

  @Override
  public void setOnReadyThreshold(int bytes) {
    readyBytes = bytes;
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public String getAuthority() {
    return request.authority();
  }

  @Override
  public Attributes getAttributes() {
    return Attributes.newBuilder()
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, request.client().address())
        .set(AuditLog.NAME_OVER_HTTP, request.client().commonName())
        .build();
  }

  @Override
  public MethodDescriptor<Q, S> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }

  private void onLoop(Runnable task) {
    if (reply.loop().inEventLoop()) {
      task.run();
    } else {
      reply.loop().execute(task);
    }
  }
}
