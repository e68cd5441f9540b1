package io.kvorum.node.server.api.lock;

import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.Semaphore;

/// A response stream that blocks the sender while the client does not read.
final class PacedStream<T> {
  private final ServerCallStreamObserver<T> call;
  private final Semaphore ready = new Semaphore(0);

  /// Must be called from the call's handler.
  PacedStream(ServerCallStreamObserver<T> call) {
    this.call = call;
    call.setOnReadyHandler(ready::release);
  }

  void send(T message) throws InterruptedException {
    while (!call.isReady()) {
      ready.acquire();
    }
    call.onNext(message);
  }
}
