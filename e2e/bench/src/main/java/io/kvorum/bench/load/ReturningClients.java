package io.kvorum.bench.load;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Clients that each watch one key over their own connection, and outlast a restart of the member.
///
/// They behave like etcd's client. gRPC reconnects with its usual backoff: after about a second,
/// then 1.6 times as long each time. A broken watch resumes after the last revision that it saw.
public final class ReturningClients implements AutoCloseable {

  private static final ByteString KEY = ByteString.copyFromUtf8("returning");

  /// The pause of etcd's client before it repeats a call.
  private static final long RETRY_MILLIS = 25;

  private static final long TIMEOUT_SECONDS = 300;

  private final Connections connections;
  private final int count;

  /// One permit for each watch that the member has confirmed.
  private final Semaphore watches = new Semaphore(0);

  /// One permit for each event that a client has received.
  private final Semaphore events = new Semaphore(0);

  private volatile long lastWatchNanos;
  private volatile boolean closed;

  /// Starts the clients.
  public ReturningClients(ClientEndpoint member, SecurityOptions security, int count) {
    this.connections = new Connections(List.of(member), count, security);
    this.count = count;
    for (int i = 0; i < count; i++) {
      new Watcher(connections.channel(i)).watch();
    }
  }

  /// Waits until the member has confirmed a new watch of every client. Then it checks that they all
  /// get an event.
  ///
  /// @return the [System#nanoTime] of the last confirmation
  public long awaitServed() {
    await(watches, "have a watch");
    long servedNanos = lastWatchNanos;
    var _ =
        KVGrpc.newBlockingStub(connections.channel(0))
            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .put(PutRequest.newBuilder().setKey(KEY).build());
    await(events, "got the event");
    return servedNanos;
  }

  private void await(Semaphore permits, String what) {
    try {
      if (!permits.tryAcquire(count, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException(
            "only %d of %d clients %s after %d s"
                .formatted(permits.availablePermits(), count, what, TIMEOUT_SECONDS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the clients", e);
    }
  }

  @Override
  public void close() {
    closed = true;
    connections.close();
  }

  private final class Watcher extends ClientCall.Listener<WatchResponse> {
    private final Channel channel;
    private long nextRevision;

    Watcher(Channel channel) {
      this.channel = channel;
    }

    void watch() {
      var create = WatchCreateRequest.newBuilder().setKey(KEY).setStartRevision(nextRevision);
      ClientCall<WatchRequest, WatchResponse> call =
          channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withWaitForReady());
      call.start(this, new Metadata());
      call.request(Integer.MAX_VALUE);
      call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
    }

    @Override
    public void onMessage(WatchResponse response) {
      if (response.getCreated()) {
        lastWatchNanos = System.nanoTime();
        watches.release();
      }
      if (response.getEventsCount() > 0) {
        nextRevision = response.getEventsList().getLast().getKv().getModRevision() + 1;
        events.release();
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!closed) {
        var _ = connections.loop().schedule(this::watch, RETRY_MILLIS, TimeUnit.MILLISECONDS);
      }
    }
  }
}
