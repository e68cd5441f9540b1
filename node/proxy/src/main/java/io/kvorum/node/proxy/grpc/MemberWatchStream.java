package io.kvorum.node.proxy.grpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.proto.etcd.WatchCancelRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchProgressRequest;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// A watch stream to a member. It reads a response only when its owner asks for one.
///
/// A member answers create requests in order. That order maps each response to its watch.
final class MemberWatchStream {

  private final ClientCall<RawMessage, WatchReply> call;
  private final Owner owner;
  private final Namespace namespace;
  private final ProxyMetrics metrics;
  private final ArrayDeque<MemberWatch> created = new ArrayDeque<>();
  private final Map<Long, MemberWatch> watches = new HashMap<>();
  private boolean closed;

  /// Whether a progress request is waiting to be sent.
  private boolean progressWanted;

  /// The dependencies of streams to members.
  ///
  /// @param hub the single thread for all watch state
  record Dependencies(
      Channel members,
      EventExecutor hub,
      Namespace namespace,
      ProxyHeap heap,
      ProxyMetrics metrics,
      LongSupplier nanoTime) {
    void later(Runnable task, long delay, TimeUnit unit) {
      Timers.after(hub, delay, unit, task);
    }
  }

  /// Receives the stream's events.
  interface Owner {
    /// A response has been handled.
    void answered();

    /// The member has sent all events up to a revision.
    void progress(WatchResponse answer);

    /// The member has ended the stream, or the connection is lost.
    void lost(Status status, Metadata trailers);
  }

  /// Receives the responses of one watch.
  interface ReplyListener {
    void created(WatchReply reply);

    /// The member refused to create the watch.
    void rejected(WatchReply reply);

    /// Receives events or a progress notification.
    void onReply(WatchReply reply);

    /// The member has cancelled the watch.
    void ended(WatchReply reply);
  }

  /// One watch on the member.
  static final class MemberWatch {
    private final ReplyListener listener;
    private long id;
    private boolean known;
    private boolean abandoned;

    MemberWatch(ReplyListener listener) {
      this.listener = listener;
    }
  }

  MemberWatchStream(Dependencies dependencies, CallerCredentials identity, Owner owner) {
    this.owner = owner;
    this.namespace = dependencies.namespace();
    this.metrics = dependencies.metrics();
    this.call =
        dependencies
            .members()
            .newCall(
                WatchGrpc.getWatchMethod().toBuilder(
                        RawMessage.MARSHALLER,
                        new WatchReplyReader(
                            namespace, dependencies.heap(), dependencies.metrics().protections))
                    .build(),
                CallOptions.DEFAULT.withExecutor(dependencies.hub()));
    call.start(new Answers(), identity.headers());
    call.request(1);
  }

  /// Creates a watch. The request's watch id is ignored.
  MemberWatch watch(WatchCreateRequest request, ReplyListener listener) {
    var watch = new MemberWatch(listener);
    created.add(watch);
    metrics.upstreamWatchers.increment();
    send(
        WatchRequest.newBuilder()
            .setCreateRequest(namespace.watched(request).toBuilder().clearWatchId())
            .build());
    return watch;
  }

  /// Cancels a watch. Its listener gets no more responses.
  void cancel(MemberWatch watch) {
    if (watch.abandoned || closed) {
      return;
    }
    watch.abandoned = true;
    metrics.upstreamWatchers.decrement();
    if (watch.known) {
      watches.remove(watch.id);
      sendCancel(watch.id);
    }
  }

  private void sendCancel(long id) {
    send(
        WatchRequest.newBuilder()
            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
            .build());
  }

  /// Requests progress. The next progress response may belong to an earlier request. If the stream
  /// is full, one request is sent when it has room.
  void askProgress() {
    progressWanted = true;
    maybeAskProgress();
  }

  private void maybeAskProgress() {
    if (progressWanted && call.isReady()) {
      progressWanted = false;
      send(
          WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }
  }

  /// Whether the stream has no watches.
  boolean isIdle() {
    return watches.isEmpty() && created.isEmpty();
  }

  /// Whether a create request is unanswered. A progress response may then predate that watch.
  boolean isCreating() {
    return !created.isEmpty();
  }

  /// Reads one more response.
  void readMore() {
    call.request(1);
  }

  void close() {
    if (!closed) {
      forget();
      call.cancel("no watchers are left", null);
    }
  }

  private void forget() {
    closed = true;
    long open = watches.size() + created.stream().filter(watch -> !watch.abandoned).count();
    metrics.upstreamWatchers.add(-open);
    watches.clear();
    created.clear();
  }

  private void send(WatchRequest request) {
    if (!closed) {
      call.sendMessage(RawMessage.of(request.toByteArray()));
    }
  }

  private void answer(WatchReply reply) {
    WatchResponse message = reply.message();
    if (message.getCreated()) {
      MemberWatch watch = created.poll();
      if (watch != null) {
        answerCreation(watch, reply);
      }
      return;
    }
    MemberWatch watch = watches.get(message.getWatchId());
    if (watch == null) {
      if (message.getWatchId() < 0 && !message.getCanceled()) {
        owner.progress(message);
      }
    } else if (message.getCanceled()) {
      // The member still has a watch that the reader has cancelled.
      cancel(watch);
      watch.listener.ended(reply);
    } else {
      watch.listener.onReply(reply);
    }
  }

  /// Marks a watch that the member has rejected, so that no cancellation is sent.
  private void isOver(MemberWatch watch) {
    watch.abandoned = true;
    metrics.upstreamWatchers.decrement();
  }

  private void answerCreation(MemberWatch watch, WatchReply reply) {
    boolean rejected = reply.message().getCanceled();
    if (watch.abandoned) {
      if (!rejected) {
        sendCancel(reply.message().getWatchId());
      }
    } else if (rejected) {
      isOver(watch);
      watch.listener.rejected(reply);
    } else {
      watch.known = true;
      watch.id = reply.message().getWatchId();
      watches.put(watch.id, watch);
      watch.listener.created(reply);
    }
  }

  /// Receives the member's responses, on the hub thread.
  private final class Answers extends ClientCall.Listener<WatchReply> {
    @Override
    public void onMessage(WatchReply reply) {
      if (closed) {
        return;
      }
      answer(reply);
      if (!closed) {
        owner.answered();
      }
    }

    @Override
    public void onReady() {
      maybeAskProgress();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!closed) {
        forget();
        owner.lost(status, trailers);
      }
    }
  }
}
