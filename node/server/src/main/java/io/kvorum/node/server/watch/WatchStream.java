package io.kvorum.node.server.watch;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// One client stream and its watchers.
///
/// Responses go from the hub to the stream's event loop in one task per batch. The bytes in transit
/// are bounded. A full stream gets no events; its watchers catch up later.
final class WatchStream {
  /// Bytes handed over and not yet written: a few batches, so that a healthy client never stalls.
  private static final long MAX_PENDING_BYTES = 1 << 20;

  private final EventExecutor home;
  private final Client client;
  private final AtomicLong pendingBytes = new AtomicLong();

  /// Guarded by the hub's lock.
  private final TreeMap<Long, Watcher> watchers = new TreeMap<>();

  private List<WatchMessage> outgoing = new ArrayList<>();
  private long outgoingBytes;
  private boolean outgoingHistory;
  private long nextId;
  private long watcherBytes;

  /// The bytes of unfragmented wide revisions that the connection has not accepted yet.
  private long wideBytes;

  private @Nullable Runnable receipt;

  /// Written by the hub.
  private volatile boolean closed;

  /// Whether a watcher is waiting for this stream to have room.
  private volatile boolean lagging;

  /// The client's side of a stream. All methods but `isReady` run on the stream's event loop.
  interface Client {
    void send(WatchMessage response);

    /// Whether the connection has room. Thread-safe.
    boolean isReady();
  }

  WatchStream(EventExecutor home, Client client) {
    this.home = home;
    this.client = client;
  }

  EventExecutor home() {
    return home;
  }

  Collection<Watcher> watchers() {
    return watchers.values();
  }

  @Nullable Watcher watcher(long id) {
    return watchers.get(id);
  }

  void add(Watcher watcher) {
    watchers.put(watcher.id(), watcher);
    watcherBytes += watcher.options().bytes();
  }

  @Nullable Watcher remove(long id) {
    Watcher removed = watchers.remove(id);
    watcherBytes -= removed == null ? 0 : removed.options().bytes();
    return removed;
  }

  long watcherBytes() {
    return watcherBytes;
  }

  /// Returns the next automatic watch id, skipping ids that are in use.
  long newId() {
    while (watchers.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  boolean isClosed() {
    return closed;
  }

  void setClosed() {
    closed = true;
  }

  boolean hasRoomForEvents() {
    return pendingBytes.get() + outgoingBytes < MAX_PENDING_BYTES && client.isReady();
  }

  void addWide(long bytes) {
    wideBytes += bytes;
  }

  long takeWide() {
    long bytes = wideBytes;
    wideBytes = 0;
    return bytes;
  }

  boolean isLagging() {
    return lagging;
  }

  void setLagging(boolean now) {
    lagging = now;
  }

  /// Queues a response for the next flush. Returns true if it is the first.
  boolean add(WatchMessage response, long bytes) {
    outgoing.add(response);
    outgoingBytes += bytes;
    return outgoing.size() == 1;
  }

  /// Notes that the next flush has events for a watcher that is catching up.
  void markHistory() {
    outgoingHistory = true;
  }

  /// Sets a callback to run once the next flush is written.
  void setReceipt(Runnable next) {
    receipt = next;
  }

  /// The responses of one flush.
  record Parcel(
      WatchStream stream,
      List<WatchMessage> responses,
      long bytes,
      boolean hasHistory,
      @Nullable Runnable receipt) {
    /// Writes the responses, on the stream's event loop. Returns true if stalled watchers can
    /// resume.
    boolean write() {
      for (WatchMessage response : responses) {
        stream.client.send(response);
      }
      stream.pendingBytes.addAndGet(-bytes);
      if (receipt != null) {
        receipt.run();
      }
      return stream.lagging && stream.client.isReady();
    }
  }

  Parcel takeOutgoing() {
    var parcel = new Parcel(this, outgoing, outgoingBytes, outgoingHistory, receipt);
    receipt = null;
    pendingBytes.addAndGet(outgoingBytes);
    outgoing = new ArrayList<>();
    outgoingBytes = 0;
    outgoingHistory = false;
    return parcel;
  }
}
