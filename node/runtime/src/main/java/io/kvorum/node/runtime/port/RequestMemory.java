package io.kvorum.node.runtime.port;

import io.kvorum.node.core.invariant.Invariant;
import java.util.concurrent.atomic.AtomicLong;

/// The memory budget for large requests, shared by all connections. A request is charged from its
/// length prefix until its response.
final class RequestMemory {

  /// Shorter ones are free: a connection costs about as much, and they share no counter.
  static final int FREE_BYTES = 64 << 10;

  private final long capacity;
  private final AtomicLong taken = new AtomicLong();

  RequestMemory(long capacity) {
    this.capacity = capacity;
  }

  /// An eighth of the heap: a request is on it twice while it is read, once as it came and once as
  /// it is proposed. One alone always fits.
  static RequestMemory ofHeap(int maxMessageBytes) {
    return new RequestMemory(Math.max(Runtime.getRuntime().maxMemory() / 8, maxMessageBytes));
  }

  /// A connection leaves as much free as it holds already, up to a quarter, so that one can't shut
  /// out the others.
  boolean maybeTake(long bytes, long heldAlready) {
    if (taken.addAndGet(bytes) <= capacity - Math.min(heldAlready, capacity / 4)) {
      return true;
    }
    give(bytes);
    return false;
  }

  void give(long bytes) {
    Invariant.check(taken.addAndGet(-bytes) >= 0, "room is given back once", bytes);
  }
}
