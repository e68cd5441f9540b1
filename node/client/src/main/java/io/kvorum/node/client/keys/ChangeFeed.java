package io.kvorum.node.client.keys;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.RpcErrors;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.FlowControlledWatch.Delivery;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// The changes of a key range from a revision on, in order and one revision at a time. The watch
/// resumes at another endpoint when it breaks. Not thread-safe.
///
/// It reads ahead, up to a share of the heap. For as long as a watcher is behind, etcd reads all
/// that it lacks ten times a second, and its writes wait meanwhile.
public final class ChangeFeed implements AutoCloseable {

  private static final Duration RECONNECT_PAUSE = Duration.ofMillis(200);

  /// The feed fails if it cannot watch for this long.
  private static final Duration SILENCE_MAX = Duration.ofMinutes(5);

  /// Room for one response and the end of the stream, for both the old and the new stream.
  private static final int SIGNALS_MAX = 8;

  private static final long MAX_AHEAD_BYTES = Runtime.getRuntime().maxMemory() / 16;

  private static final Metadata WITH_LEADER = new Metadata();

  static {
    WITH_LEADER.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
  }

  /// An item of the feed.
  public sealed interface Update {
    /// All changes of one revision, in their order.
    record Changes(long revision, List<Event> events) implements Update {
      public Changes {
        events = List.copyOf(events);
      }
    }

    /// All changes up to this revision have been delivered.
    record Progress(long revision) implements Update {}

    /// The next revision cannot be delivered. The feed ends.
    ///
    /// @param reason the member's text; it gives none for a compaction
    record Gap(String reason) implements Update {
      public ClientFailure failure() {
        return reason.isEmpty()
            ? ClientFailure.error(RpcErrors.COMPACTED).withType(ErrorType.COMPACTED)
            : ClientFailure.error("the watch was canceled: " + reason)
                .withType(ErrorType.ofReason(reason));
      }
    }

    /// Nothing arrived before the timeout.
    record Idle() implements Update {}
  }

  private final RemoteStore store;
  private final BlockingQueue<Delivery> signals = new ArrayBlockingQueue<>(SIGNALS_MAX);
  private final Deque<Update> updates = new ArrayDeque<>();
  private long next;
  private @Nullable FlowControlledWatch stream;
  private long brokenSince;
  private long aheadBytes;

  /// @param from the first revision to deliver
  public ChangeFeed(RemoteStore store, long from) {
    this.store = store;
    this.next = from;
    open();
  }

  private void open() {
    Channel channel =
        ClientInterceptors.intercept(
            store.client().stream(), MetadataUtils.newAttachHeadersInterceptor(WITH_LEADER));
    stream = FlowControlledWatch.open(channel, signals::offer);
    stream.create(store.scope().watch().setStartRevision(next));
  }

  /// Waits for the next update, up to a timeout.
  public Update next(Duration timeout) throws ClientFailure, IOException {
    long end = System.nanoTime() + timeout.toNanos();
    while (updates.isEmpty()
        || (aheadBytes < MAX_AHEAD_BYTES && signals.peek() instanceof Delivery.Received)) {
      Delivery signal = poll(end - System.nanoTime());
      switch (signal) {
        case null -> {
          return new Update.Idle();
        }
        case Delivery.Received(var from, WatchResponse response) -> {
          if (from.equals(stream)) {
            brokenSince = 0;
            take(response);
            from.requestNext();
          }
        }
        case Delivery.Closed(var from, Status status) -> {
          if (from.equals(stream)) {
            reopen(status);
            if (System.nanoTime() - end > 0) {
              return new Update.Idle();
            }
          }
        }
      }
    }
    if (updates.element() instanceof Update.Changes changes) {
      aheadBytes -= size(changes.events());
    }
    return updates.remove();
  }

  private static long size(List<Event> events) {
    return events.stream().mapToLong(Event::getSerializedSize).sum();
  }

  /// Requests a `Progress` update, which follows all earlier changes.
  public void requestProgress() {
    if (stream != null) {
      stream.requestProgress();
    }
  }

  private @Nullable Delivery poll(long nanos) throws ClientFailure {
    try {
      return signals.poll(Math.max(0, nanos), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      throw ClientFailure.interrupted();
    }
  }

  private void take(WatchResponse response) throws ClientFailure, IOException {
    if (response.getCompactRevision() != 0) {
      close();
      updates.add(new Update.Gap(response.getCancelReason()));
    } else if (response.getCanceled()) {
      takeCancel(response.getCancelReason());
    } else if (response.getEventsCount() > 0) {
      aheadBytes += size(response.getEventsList());
      split(response.getEventsList());
    } else if (!response.getCreated() && response.getHeader().getRevision() >= next - 1) {
      updates.add(new Update.Progress(response.getHeader().getRevision()));
    }
  }

  private void takeCancel(String reason) throws ClientFailure, IOException {
    ErrorType type = ErrorType.ofReason(reason);
    if (type == ErrorType.STALE_TOKEN || type == ErrorType.NO_USER) {
      // The call gets a new token, which the next stream carries, or it fails.
      var _ = store.revision();
    } else if (type != ErrorType.UNAVAILABLE) {
      throw ClientFailure.error("the watch was canceled: " + reason);
    }
    close();
    reopen(Status.UNAVAILABLE.withDescription(reason));
  }

  /// A response contains whole revisions, in order.
  private void split(List<Event> events) {
    var same = new ArrayList<Event>();
    for (Event event : events) {
      if (!same.isEmpty() && event.getKv().getModRevision() != revision(same)) {
        updates.add(new Update.Changes(revision(same), same));
        same.clear();
      }
      same.add(event);
    }
    updates.add(new Update.Changes(revision(same), same));
    next = revision(same) + 1;
  }

  private static long revision(List<Event> same) {
    return same.getLast().getKv().getModRevision();
  }

  private void reopen(Status status) throws ClientFailure {
    long now = System.nanoTime();
    if (brokenSince == 0) {
      brokenSince = now;
    }
    boolean retriable =
        switch (status.getCode()) {
          case UNAVAILABLE, INTERNAL, CANCELLED -> true;
          default -> false;
        };
    if (!retriable || now - brokenSince > SILENCE_MAX.toNanos()) {
      throw ClientFailure.error("cannot watch the source: " + RpcErrors.text(status))
          .withType(ErrorType.of(status));
    }
    LockSupport.parkNanos(RECONNECT_PAUSE.toNanos());
    store.client().next();
    open();
  }

  @Override
  public void close() {
    if (stream != null) {
      stream.cancel();
      stream = null;
    }
  }
}
