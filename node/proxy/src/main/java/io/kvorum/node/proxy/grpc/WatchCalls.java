package io.kvorum.node.proxy.grpc;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;

/// Accepts `Watch` calls and hands their events to the hub thread.
final class WatchCalls implements ServerCallHandler<RawMessage, RawMessage> {

  /// Below this many bytes in a connection's buffer the client takes more: enough for a burst of
  /// events to leave in large writes.
  private static final int READY_BYTES = 256 << 10;

  private final SharedWatches shared;

  WatchCalls(SharedWatches shared) {
    this.shared = shared;
  }

  @Override
  public ServerCall.Listener<RawMessage> startCall(
      ServerCall<RawMessage, RawMessage> call, Metadata headers) {
    call.setOnReadyThreshold(READY_BYTES);
    var stream = new ClientWatchStream(call, shared, CallerCredentials.of(headers));
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(RawMessage request) {
        shared.means().hub().execute(() -> stream.request(request));
      }

      // The client sends no more requests; what it watches goes on until it leaves, as with etcd.
      @Override
      public void onHalfClose() {}

      @Override
      public void onCancel() {
        shared.means().hub().execute(stream::left);
      }

      @Override
      public void onComplete() {
        shared.means().hub().execute(stream::left);
      }

      @Override
      public void onReady() {
        shared.means().hub().execute(stream::ready);
      }
    };
  }
}
