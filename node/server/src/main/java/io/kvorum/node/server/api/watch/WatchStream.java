package io.kvorum.node.server.api.watch;

import io.grpc.Status;
import io.kvorum.node.server.api.Login;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.rpc.ApiError;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One client stream and its watchers.
///
/// Responses go from the hub to the stream's event loop in one task per batch. The bytes in transit
/// are bounded. A full stream gets no events; its watchers catch up later.
final class WatchStream {
  /// Bytes handed over and not yet written: a few batches, so that a healthy client never stalls.
  private static final long MAX_PENDING_BYTES = 1 << 20;

  /// The memory of a response beyond its events.
  private static final long RESPONSE_BYTES = 128;

  private final EventExecutor eventLoop;
  private final Client client;
  private final ConnectionMemory connection;
  final Flow flow;
  final WatchGroup group;
  private final AtomicLong pendingBytes = new AtomicLong();

  /// Guarded by the hub's lock.
  private final TreeMap<Long, Watcher> watchers = new TreeMap<>();

  final WatcherList stalled = new WatcherList();

  final WatcherList suspended = new WatcherList();

  /// The sweeps since a watcher was last suspended.
  int suspendedSweeps;

  /// The number of its watchers that are synced.
  int synced;

  /// No synced watcher starts after this revision.
  long latestStart;

  /// The watch id at which a round of progress notifications has found the stream full.
  @Nullable Long notifyFrom;

  /// Whether that round precedes the end of the stream.
  boolean isEnding;

  /// Whether the client has sent its last request.
  boolean isHalfClosed;

  private boolean hadWatcher;

  /// The watch whose next fragment must be the next response. The Go client drops any other, or
  /// else the fragments that it has.
  private @Nullable Long fragmented;

  /// The answers to requests that wait for that watch's last fragment.
  private List<WatchMessage> deferred = new ArrayList<>();

  private List<WatchMessage> outgoing = new ArrayList<>();
  private long outgoingBytes;
  private boolean outgoingHistory;

  /// The size of events that have not fitted. The stream waits for it after the next flush.
  private long wanted;

  private long nextId;
  private long watcherBytes;
  private @Nullable Login lastOwner;

  /// The memory for the events of the next flush, or the wait for it.
  private Permit memory;

  /// The memory that is released when the next flush is written.
  private List<Permit> held = List.of();

  private @Nullable Runnable receipt;

  /// Written by the hub.
  private volatile boolean closed;

  /// Whether a watcher is waiting for this stream to have room.
  private volatile boolean lagging;

  /// The client's side of a stream. All methods but `isReady` run on the stream's event loop.
  interface Client {
    void send(WatchMessage response);

    void end(Status status);

    /// Whether the connection has room. Thread-safe.
    boolean isReady();
  }

  WatchStream(
      EventExecutor eventLoop,
      Client client,
      ConnectionMemory connection,
      Flow flow,
      WatchGroup group) {
    this.flow = flow;
    this.group = group;
    this.connection = connection;
    this.memory = permit();
    this.eventLoop = eventLoop;
    this.client = client;
  }

  Protections protections() {
    return connection.protections();
  }

  Permit permit() {
    return connection.permit(flow);
  }

  EventExecutor eventLoop() {
    return eventLoop;
  }

  Collection<Watcher> watchers() {
    return watchers.values();
  }

  Collection<Watcher> watchersFrom(long id) {
    return watchers.tailMap(id).values();
  }

  /// The number of its watchers to which a page of events is on its way.
  int catchingUp() {
    return watchers.size() - synced - stalled.size() - suspended.size();
  }

  /// Whether no other watch is between two fragments.
  boolean isFreeFor(long id) {
    return fragmented == null || fragmented == id;
  }

  @Nullable Watcher betweenFragments() {
    return fragmented == null ? null : watchers.get(fragmented);
  }

  @Nullable Watcher watcher(long id) {
    return watchers.get(id);
  }

  void add(Watcher watcher) {
    watchers.put(watcher.id(), watcher);
    hadWatcher = true;
    watcherBytes += watcher.bytes();
  }

  @Nullable Watcher remove(long id) {
    Watcher removed = watchers.remove(id);
    watcherBytes -= removed == null ? 0 : removed.bytes();
    return removed;
  }

  /// Returns an equal login that its watchers can share.
  Login intern(Login owner) {
    if (lastOwner == null || !lastOwner.equals(owner)) {
      lastOwner = owner;
    }
    return lastOwner;
  }

  void end(CancelReason reason) {
    eventLoop.execute(() -> client.end(Status.UNAVAILABLE.withDescription(reason.text().value)));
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
    memory.close();
    held.forEach(Permit::close);
  }

  boolean hasRoomForEvents() {
    return pendingBytes.get() + outgoingBytes < MAX_PENDING_BYTES
        && wanted == 0
        && !memory.isWaiting()
        && client.isReady();
  }

  /// Whether the next flush can take a response without events, even if the stream is busy.
  boolean hasRoomForAnswer(long id) {
    return outgoingBytes < MAX_PENDING_BYTES && isFreeFor(id);
  }

  /// Reserves the memory for events. If there is none, the stream has no room until its turn.
  boolean maybeReserve(long bytes) {
    if (memory.isUnused()) {
      // It has waited for this memory, and now it is its turn.
      memory.forceAcquire(bytes);
    } else if (connection.isCongested() || !memory.acquireIfFree(bytes)) {
      wanted = Math.max(bytes, ClientMemory.FREE_BYTES);
    }
    return wanted == 0;
  }

  /// Starts waiting for memory if events have not fitted. Returns whether it has.
  boolean maybeAwaitMemory(Runnable onGrant) {
    long bytes = wanted;
    wanted = 0;
    if (bytes > 0) {
      memory.awaitWhole(bytes, onGrant, null);
    }
    return bytes > 0;
  }

  /// Gives back memory that it has waited for, if no watcher is about to use it. Returns false if
  /// it may still have some.
  boolean maybeReleaseUnusedMemory() {
    if (memory.isWaiting() || (memory.isUnused() && catchingUp() > 0)) {
      return false;
    }
    if (memory.isUnused()) {
      memory.release();
    }
    return true;
  }

  /// Holds memory until the next flush is written.
  void hold(Permit reserved) {
    held =
        held.isEmpty()
            ? List.of(reserved)
            : Stream.concat(held.stream(), Stream.of(reserved)).toList();
  }

  boolean isLagging() {
    return lagging;
  }

  void setLagging(boolean now) {
    lagging = now;
  }

  /// Queues a response for the next flush. Returns true if it is the first.
  boolean add(WatchMessage response, long bytes) {
    long id = response.head().getWatchId();
    if (!isFreeFor(id)) {
      deferred.add(response);
      return false;
    }
    boolean first = outgoing.isEmpty();
    outgoing.add(response);
    outgoingBytes += RESPONSE_BYTES + bytes;
    fragmented = response.head().getFragment() ? id : null;
    if (fragmented == null && !deferred.isEmpty()) {
      outgoing.addAll(deferred);
      deferred = new ArrayList<>();
    }
    return first;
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
  record Batch(
      WatchStream stream,
      List<WatchMessage> responses,
      long bytes,
      List<Permit> memory,
      boolean hasHistory,
      @Nullable Runnable receipt) {
    /// Writes the responses, on the stream's event loop. Returns true if stalled watchers can
    /// resume.
    boolean write() {
      for (WatchMessage response : responses) {
        stream.client.send(response);
      }
      stream.pendingBytes.addAndGet(-bytes);
      memory.forEach(Permit::closeAfterWrite);
      if (receipt != null) {
        receipt.run();
      }
      return stream.lagging && stream.client.isReady();
    }
  }

  Batch takeOutgoing() {
    if (memory.needed() > 0) {
      hold(memory);
      memory = permit();
    }
    if (isHalfClosed && hadWatcher && watchers.isEmpty() && !closed) {
      receipt = () -> client.end(ApiError.WATCH_CANCELED.status());
    }
    // Holding back the receipt stops the requests, and so bounds the deferred answers.
    boolean answered = deferred.isEmpty();
    var batch =
        new Batch(this, outgoing, outgoingBytes, held, outgoingHistory, answered ? receipt : null);
    receipt = answered ? null : receipt;
    held = List.of();
    pendingBytes.addAndGet(outgoingBytes);
    outgoing = new ArrayList<>();
    outgoingBytes = 0;
    outgoingHistory = false;
    return batch;
  }
}
