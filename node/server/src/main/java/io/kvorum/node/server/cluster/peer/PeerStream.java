package io.kvorum.node.server.cluster.peer;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.proto.peer.Envelope;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.netty.channel.EventLoop;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An outgoing stream to another member. It reconnects with backoff when it breaks, and belongs to
/// the Raft loop.
///
/// The queue of unsent messages is bounded. On overflow all of them are dropped and Raft is
/// notified; it then probes the member for where to continue.
final class PeerStream {
  private static final long FIRST_PAUSE_MILLIS = 20;
  private static final long LAST_PAUSE_MILLIS = 500;

  /// How long the peer may take to accept the stream. Then a new connection is tried, because this
  /// one may hang at a stale address. A JVM's first TLS handshakes take half a second, and aborting
  /// them only adds load. The timeout grows, for slow machines.
  private static final long FIRST_TIMEOUT_MILLIS = CpuLimit.OF_PROCESS.stretch(1_000);

  private static final long LAST_TIMEOUT_MILLIS = 8 * FIRST_TIMEOUT_MILLIS;

  /// A batch is sent at this size, so that later messages do not wait long.
  private static final long BATCH_BYTES = 1 << 20;

  private final EventLoop loop;
  private final Bounds bounds;
  private final Function<URI, ManagedChannel> channels;
  private final Supplier<Metadata> headers;
  private final Owner owner;
  private final ArrayDeque<Envelope> queue = new ArrayDeque<>();

  private List<URI> urls;
  private int urlIndex;
  private @Nullable ManagedChannel channel;
  private @Nullable Attempt attempt;
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private long timeoutMillis = FIRST_TIMEOUT_MILLIS;
  private long queuedBytes;
  private boolean skipBackoff;
  private boolean closed;

  /// The limits of the queue, and the bytes that a connection buffers before it is not ready.
  record Bounds(int maxEnvelopes, long maxBytes, int readyBytes) {
    /// For small, urgent messages.
    static final Bounds CONTROL = new Bounds(4_096, 4 << 20, 256 << 10);

    /// For entries. Raft keeps at most half of this in flight, or one large entry.
    static final Bounds BULK = new Bounds(4_096, 64 << 20, 1 << 20);
  }

  /// Receives the stream's events, on the Raft loop.
  interface Owner {
    void opened();

    /// The stream ended, or could not be opened.
    ///
    /// @param rejection why the other side rejected, if it did
    void broke(boolean wasOpen, Status status, PeerHeaders.@Nullable Rejection rejection);

    /// Messages were dropped. If the stream is open, its queue overflowed.
    void dropped(int envelopes, boolean open);

    void sent(long bytes);
  }

  PeerStream(
      EventLoop loop,
      Bounds bounds,
      List<URI> urls,
      Function<URI, ManagedChannel> channels,
      Supplier<Metadata> headers,
      Owner owner) {
    this.loop = loop;
    this.bounds = bounds;
    this.urls = urls;
    this.channels = channels;
    this.headers = headers;
    this.owner = owner;
  }

  /// Reconnects without backoff, because the peer has called, perhaps from a new address. An
  /// attempt that may hang at the old address is aborted, but only once: slow machines need time.
  void reconnectNow() {
    if (!isOpen() && !skipBackoff && timeoutMillis > FIRST_TIMEOUT_MILLIS) {
      skipBackoff = true;
      timeoutMillis = FIRST_TIMEOUT_MILLIS;
      discardChannel();
    }
    pauseMillis = FIRST_PAUSE_MILLIS;
    open();
  }

  /// Opens the stream, unless it is open or opening.
  void open() {
    if (closed || attempt != null) {
      return;
    }
    if (channel == null) {
      channel = channels.apply(urls.get(urlIndex));
    }
    ClientCall<MessageBatch, Handshake> call =
        channel.newCall(
            PeerGrpc.getDeliverMethod(),
            CallOptions.DEFAULT.withOnReadyThreshold(bounds.readyBytes()));
    var begun = new Attempt(call);
    attempt = begun;
    call.start(begun, headers.get());
    call.request(2);
    Timers.after(loop, timeoutMillis, TimeUnit.MILLISECONDS, () -> giveUp(begun));
  }

  private void giveUp(Attempt begun) {
    if (attempt == begun && !begun.accepted) {
      timeoutMillis = Math.min(2 * timeoutMillis, LAST_TIMEOUT_MILLIS);
      discardChannel();
    }
  }

  boolean isOpen() {
    return attempt != null && attempt.accepted;
  }

  /// Queues a message until the next [#flush].
  void send(Envelope envelope) {
    int bytes = envelope.getSerializedSize();
    if (!isOpen()
        || queue.size() >= bounds.maxEnvelopes()
        || queuedBytes + bytes > bounds.maxBytes()) {
      int lost = queue.size() + 1;
      clear();
      owner.dropped(lost, isOpen());
      return;
    }
    queue.addLast(envelope);
    queuedBytes += bytes;
  }

  private void clear() {
    queue.clear();
    queuedBytes = 0;
  }

  void flush() {
    Attempt open = attempt;
    if (open == null || !open.accepted) {
      return;
    }
    while (!queue.isEmpty() && open.call.isReady()) {
      var batch = MessageBatch.newBuilder();
      long bytes = 0;
      while (!queue.isEmpty() && bytes < BATCH_BYTES) {
        Envelope envelope = queue.removeFirst();
        bytes += envelope.getSerializedSize();
        batch.addEnvelopes(envelope);
      }
      queuedBytes -= bytes;
      owner.sent(bytes);
      open.call.sendMessage(batch.build());
    }
  }

  /// Sends a batch without envelopes, unless the stream is closed or congested.
  void sendSign(MessageBatch sign) {
    Attempt open = attempt;
    if (open != null && open.accepted && open.call.isReady()) {
      owner.sent(sign.getSerializedSize());
      open.call.sendMessage(sign);
    }
  }

  /// Switches to the member's new URLs.
  void moveTo(List<URI> newUrls) {
    if (!newUrls.equals(urls)) {
      urls = newUrls;
      urlIndex = 0;
      discardChannel();
      restart("the member's peer URLs have changed");
    }
  }

  /// Cancels the stream, which then reconnects.
  void restart(String reason) {
    Attempt open = attempt;
    if (open != null) {
      open.call.cancel(reason, null);
    }
  }

  private void discardChannel() {
    if (channel != null) {
      channel.shutdownNow();
      channel = null;
    }
  }

  void close() {
    closed = true;
    restart("this member closes");
    discardChannel();
    clear();
  }

  private void ended(Attempt ended, Status status, Metadata trailers) {
    if (attempt != ended) {
      return;
    }
    attempt = null;
    int lost = queue.size();
    clear();
    if (lost > 0) {
      owner.dropped(lost, false);
    }
    if (closed) {
      return;
    }
    boolean wasOpen = ended.accepted;
    owner.broke(wasOpen, status, PeerHeaders.readRejection(trailers));
    pauseMillis = wasOpen ? FIRST_PAUSE_MILLIS : Math.min(2 * pauseMillis, LAST_PAUSE_MILLIS);
    // A failed channel rejects the next call without trying. A new one resolves the name again.
    if (!wasOpen && (urls.size() > 1 || status.getCode() == Status.Code.UNAVAILABLE)) {
      urlIndex = (urlIndex + 1) % urls.size();
      discardChannel();
    }
    Timers.after(loop, pauseMillis, TimeUnit.MILLISECONDS, this::open);
  }

  /// One attempt at a stream, and the stream if it succeeds.
  private final class Attempt extends ClientCall.Listener<Handshake> {
    final ClientCall<MessageBatch, Handshake> call;

    boolean accepted;

    Attempt(ClientCall<MessageBatch, Handshake> call) {
      this.call = call;
    }

    @Override
    public void onMessage(Handshake message) {
      if (!accepted && attempt == this) {
        accepted = true;
        skipBackoff = false;
        pauseMillis = FIRST_PAUSE_MILLIS;
        timeoutMillis = FIRST_TIMEOUT_MILLIS;
        owner.opened();
      }
    }

    @Override
    public void onReady() {
      if (attempt == this) {
        flush();
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      ended(this, status, trailers);
    }
  }
}
