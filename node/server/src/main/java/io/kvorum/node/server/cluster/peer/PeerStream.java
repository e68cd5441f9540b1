package io.kvorum.node.server.cluster.peer;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.proto.peer.Envelope;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import java.util.ArrayDeque;

/// One outgoing stream to another member, on the Raft loop. [PeerDialer] replaces it when it ends.
///
/// The queue of unsent messages is bounded. On overflow all of them are dropped and Raft is
/// notified; it then probes the member for where to continue.
final class PeerStream {
  /// A batch is sent at this size, so that later messages do not wait long.
  private static final long BATCH_BYTES = 1 << 20;

  private final Bounds bounds;
  private final ClientCall<MessageBatch, Handshake> call;
  private final Traffic traffic;
  private final ArrayDeque<Envelope> queue = new ArrayDeque<>();
  private long queuedBytes;

  /// The lineage that the receiver has, or gets with the next batch.
  private Lineage lineage = Lineage.NONE;

  private boolean isLineageSent = true;

  /// The limits of the queue, and the bytes that a connection buffers before it is not ready.
  record Bounds(int maxEnvelopes, long maxBytes, int readyBytes) {
    /// For small, urgent messages.
    static final Bounds CONTROL = new Bounds(4_096, 4 << 20, 256 << 10);

    /// For entries. Raft keeps at most half of this in flight, or one large entry.
    static final Bounds BULK = new Bounds(4_096, 64 << 20, 1 << 20);
  }

  /// Learns what becomes of the messages.
  interface Traffic {
    /// Messages were dropped, because the queue overflowed or the stream ended.
    void dropped(int envelopes, boolean overflowed);

    void sent(long bytes);
  }

  /// Learns what becomes of the stream.
  interface Listener {
    /// The other side has checked that it is the addressee. Messages may be sent from now on.
    void accepted();

    /// The stream ended, or could not be opened.
    void ended(Status status, Metadata trailers);
  }

  PeerStream(Channel channel, Bounds bounds, Traffic traffic) {
    this.bounds = bounds;
    this.traffic = traffic;
    call =
        channel.newCall(
            PeerGrpc.getDeliverMethod(),
            CallOptions.DEFAULT.withOnReadyThreshold(bounds.readyBytes()));
  }

  void start(Listener listener) {
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Handshake message) {
            listener.accepted();
          }

          @Override
          public void onReady() {
            flush();
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            if (!queue.isEmpty()) {
              traffic.dropped(clear(), false);
            }
            listener.ended(status, trailers);
          }
        },
        new Metadata());
    call.request(2);
  }

  /// Queues a message until the next [#flush].
  void send(Envelope envelope) {
    int bytes = envelope.getSerializedSize();
    if (queue.size() >= bounds.maxEnvelopes() || queuedBytes + bytes > bounds.maxBytes()) {
      traffic.dropped(clear() + 1, true);
      return;
    }
    queue.addLast(envelope);
    queuedBytes += bytes;
  }

  /// Returns the number of messages that were queued.
  private int clear() {
    int lost = queue.size();
    queue.clear();
    queuedBytes = 0;
    return lost;
  }

  /// Sends what is queued. The receiver learns of a new lineage before any of it.
  @SuppressWarnings("ReferenceEquality") // An unchanged lineage is the same object.
  void flush(Lineage current) {
    if (current != lineage) {
      lineage = current;
      isLineageSent = false;
    }
    flush();
  }

  private void flush() {
    while (!queue.isEmpty() && call.isReady()) {
      var batch = MessageBatch.newBuilder();
      long bytes = 0;
      while (!queue.isEmpty() && bytes < BATCH_BYTES) {
        Envelope envelope = queue.removeFirst();
        bytes += envelope.getSerializedSize();
        batch.addEnvelopes(envelope);
      }
      queuedBytes -= bytes;
      traffic.sent(bytes);
      call.sendMessage(withLineage(batch));
    }
  }

  private MessageBatch withLineage(MessageBatch.Builder batch) {
    if (!isLineageSent) {
      isLineageSent = true;
      batch.setLineage(LineageCodec.write(lineage));
    }
    return batch.build();
  }

  /// Sends a batch without envelopes, unless the stream is congested.
  void sendSign(MessageBatch sign) {
    if (call.isReady()) {
      traffic.sent(sign.getSerializedSize());
      call.sendMessage(withLineage(sign.toBuilder()));
    }
  }

  /// Ends the stream, and drops what is queued. Nothing may be sent afterwards.
  void cancel(String reason) {
    if (!queue.isEmpty()) {
      traffic.dropped(clear(), false);
    }
    call.cancel(reason, null);
  }
}
