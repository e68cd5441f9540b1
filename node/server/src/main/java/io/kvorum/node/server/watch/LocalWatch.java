package io.kvorum.node.server.watch;

import io.grpc.Status;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.api.ClientIdentity;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/// A watch for a thread inside this member, which blocks for the responses that a client would get.
///
/// It has the same backpressure as a client: after a few unread responses the watcher stalls, and
/// catches up later.
public final class LocalWatch implements AutoCloseable {
  private static final int MAX_READY = 16;

  private final WatchHub hub;
  private final WatchStream stream;
  private final BlockingQueue<WatchMessage> responses = new LinkedBlockingQueue<>();

  /// Watches from a revision on, for as long as the owner may read the keys.
  public LocalWatch(WatchHub hub, ClientIdentity owner, KeyRange range, long startRevision) {
    this.hub = hub;
    this.stream = hub.open(ImmediateEventExecutor.INSTANCE, new Client());

    var options = new Watcher.Options(range, false, false, false, false, false);
    hub.create(new WatchHub.Create(stream, options, owner, 0, startRevision));
  }

  private final class Client implements WatchStream.Client {
    @Override
    public void send(WatchMessage response) {
      responses.add(response);
    }

    /// The caller then reads again, and learns whether it still may.
    @Override
    public void end(Status status) {
      send(new WatchMessage(WatchResponse.newBuilder().setCanceled(true).build(), List.of()));
    }

    @Override
    public boolean isReady() {
      return responses.size() < MAX_READY;
    }
  }

  /// Blocks for the next response. The first confirms the creation, and a cancellation is the last.
  public WatchResponse take() throws InterruptedException {
    WatchResponse response = responses.take().decode();
    if (response.getCancelReason().equals(CancelReason.NO_MEMORY.text().value)) {
      throw ApiError.TOO_MANY_REQUESTS.exception();
    }
    if (stream.isLagging()) {
      hub.ready(stream);
    }
    return response;
  }

  @Override
  public void close() {
    hub.closed(stream);
  }
}
