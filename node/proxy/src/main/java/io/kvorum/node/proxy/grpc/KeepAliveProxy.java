package io.kvorum.node.proxy.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import java.util.HashMap;
import java.util.Map;

/// Serves `LeaseKeepAlive`. Clients with the same credentials that renew the same lease share one
/// renewal; see [KeepAliveQueue]. It runs on the hub thread.
final class KeepAliveProxy implements ServerCallHandler<RawMessage, RawMessage> {

  /// The limit of pending renewals per client. Beyond it, the client's stream is not read.
  private static final int MAX_OPEN = 1_024;

  private final MemberWatchStream.Dependencies dependencies;
  private final Map<CallerCredentials, KeepAliveQueue> lines = new HashMap<>();

  KeepAliveProxy(MemberWatchStream.Dependencies dependencies) {
    this.dependencies = dependencies;
  }

  @Override
  public ServerCall.Listener<RawMessage> startCall(
      ServerCall<RawMessage, RawMessage> call, Metadata headers) {
    var client = new Client(call, CallerCredentials.of(headers));
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(RawMessage request) {
        dependencies.hub().execute(() -> client.renew(request));
      }

      @Override
      public void onHalfClose() {
        dependencies.hub().execute(client::finished);
      }

      @Override
      public void onCancel() {
        dependencies.hub().execute(client::left);
      }

      @Override
      public void onComplete() {
        dependencies.hub().execute(client::left);
      }

      @Override
      public void onReady() {
        dependencies.hub().execute(client::maybeRead);
      }
    };
  }

  private KeepAliveQueue line(CallerCredentials identity) {
    return lines.computeIfAbsent(
        identity, who -> new KeepAliveQueue(dependencies, who, line -> lines.remove(who, line)));
  }

  /// One client's stream.
  final class Client {
    private final ServerCall<RawMessage, RawMessage> call;
    private final CallerCredentials identity;
    private int open;
    private boolean requestHeldBack;
    private boolean headersSent;
    private boolean finished;
    private boolean ended;

    Client(ServerCall<RawMessage, RawMessage> call, CallerCredentials identity) {
      this.call = call;
      this.identity = identity;
    }

    void renew(RawMessage raw) {
      if (ended) {
        return;
      }
      LeaseKeepAliveRequest request;
      try {
        request = LeaseKeepAliveRequest.parseFrom(raw.bytes());
      } catch (InvalidProtocolBufferException e) {
        end(
            Status.INTERNAL.withDescription(
                "grpc: failed to unmarshal the received message: " + e.getMessage()),
            new Metadata());
        return;
      }
      open++;
      dependencies.metrics().renewalsAsked.increment();
      line(identity).renew(request.getID(), this);
      requestHeldBack = true;
      maybeRead();
    }

    boolean isBusy() {
      return open > MAX_OPEN / 2;
    }

    void maybeRead() {
      if (requestHeldBack && !ended && open < MAX_OPEN && call.isReady()) {
        requestHeldBack = false;
        call.request(1);
      }
    }

    void answer(byte[] bytes) {
      if (ended) {
        return;
      }
      open--;
      if (!headersSent) {
        headersSent = true;
        call.sendHeaders(new Metadata());
      }
      call.sendMessage(RawMessage.of(bytes));
      maybeRead();
      maybeEnd();
    }

    /// Handles a half-close. Pending renewals are still answered.
    void finished() {
      finished = true;
      maybeEnd();
    }

    private void maybeEnd() {
      if (finished && open == 0) {
        end(Status.OK, new Metadata());
      }
    }

    void left() {
      ended = true;
    }

    /// Whether the stream has ended, so that responses are useless.
    boolean isEnded() {
      return ended;
    }

    void end(Status status, Metadata trailers) {
      if (!ended) {
        ended = true;
        call.close(status, trailers);
      }
    }
  }
}
