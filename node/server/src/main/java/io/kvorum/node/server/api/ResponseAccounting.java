package io.kvorum.node.server.api;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import io.kvorum.node.transport.rpc.Methods;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Counts every response in [ClientMemory], unless [Methods] says that its handler does.
///
/// A connection counts a response only once it is written. One chunk of its input can hold hundreds
/// of calls, and their responses would fill the memory before that.
public record ResponseAccounting(ClientMemory account) implements ServerInterceptor {

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    return switch (Methods.named(call.getMethodDescriptor().getFullMethodName()).accounting()) {
      case HANDLER -> next.startCall(call, headers);
      case REPEAT -> new Repeated<>(call, account, again -> next.startCall(again, headers)).start();
      case COUNT -> next.startCall(new Counted<>(call, account), headers);
    };
  }

  /// A unary call whose response is sent only if it gets memory.
  private static class Counted<Q, S> extends SimpleForwardingServerCall<Q, S> {
    final Permit memory;
    private final ClientMemory account;
    private Metadata headers = new Metadata();
    private int droppedBytes;

    Counted(ServerCall<Q, S> call, ClientMemory account) {
      super(call);
      this.account = account;
      memory = CallScope.current().permit();
    }

    @Override
    public void sendHeaders(Metadata given) {
      headers = given;
    }

    @Override
    public void sendMessage(S response) {
      int bytes = ((MessageLite) response).getSerializedSize();
      if (memory.acquireIfFree(bytes) || mayExceedLimit()) {
        memory.forceAcquire(bytes - memory.needed());
        super.sendHeaders(headers);
        super.sendMessage(response);
      } else {
        droppedBytes = bytes;
      }
    }

    /// Work that can wait never takes more than the capacity, so it cannot crowd these calls out.
    boolean mayExceedLimit() {
      ClientMemory.Usage usage = account.usage();
      return usage.reserved() + usage.unsent() < HeapBudget.withOverrun(account.capacity());
    }

    @Override
    public void close(Status status, Metadata trailers) {
      int bytes = droppedBytes;
      droppedBytes = 0;
      if (bytes > 0) {
        dropped(bytes);
      } else {
        super.close(status, trailers);
        memory.closeAfterWrite();
      }
    }

    void dropped(int bytes) {
      close(ApiError.RESPONSE_OMITTED.status(), new Metadata());
    }
  }

  /// A read that holds only its request while it waits.
  private static final class Repeated<Q, S> extends Counted<Q, S> {
    private final Context context = Context.current();
    private final Function<ServerCall<Q, S>, Listener<Q>> handler;
    private Listener<Q> attempt = new Listener<>() {};
    private @Nullable Q request;

    Repeated(
        ServerCall<Q, S> call,
        ClientMemory account,
        Function<ServerCall<Q, S>, Listener<Q>> handler) {
      super(call, account);
      this.handler = handler;
    }

    Listener<Q> start() {
      attempt = handler.apply(this);
      return new ForwardingServerCallListener<>() {
        @Override
        protected Listener<Q> delegate() {
          return attempt;
        }

        @Override
        public void onMessage(Q message) {
          request = message;
          super.onMessage(message);
        }

        @Override
        public void onCancel() {
          request = null;
          memory.close();
          super.onCancel();
        }
      };
    }

    @Override
    boolean mayExceedLimit() {
      return memory.isUnused();
    }

    @Override
    void dropped(int bytes) {
      memory.awaitWhole(
          bytes,
          context.wrap(this::repeat),
          () -> close(ApiError.TOO_MANY_REQUESTS.status(), new Metadata()));
    }

    private void repeat() {
      attempt = handler.apply(this);
      attempt.onMessage(Objects.requireNonNull(request));
      attempt.onHalfClose();
    }
  }
}
