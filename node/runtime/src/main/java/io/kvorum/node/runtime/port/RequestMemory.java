package io.kvorum.node.runtime.port;

import io.kvorum.node.core.invariant.Invariant;
import java.util.concurrent.atomic.AtomicLong;

/// The memory budget for large requests, shared by all connections. A request is charged from its
/// length prefix until its response.
final class RequestMemory {

  /// Smaller requests are free. A connection costs about as much, and they avoid the shared
  /// counter.
  static final int FREE_BYTES = 64 << 10;

  private final long capacity;
  private final AtomicLong taken = new AtomicLong();

  RequestMemory(long capacity) {
    this.capacity = capacity;
  }

  /// Returns a budget of an eighth of the heap. A request is on the heap twice: as received and as
  /// proposed. A single request always fits.
  static RequestMemory ofHeap(int maxMessageBytes) {
    return new RequestMemory(Math.max(Runtime.getRuntime().maxMemory() / 8, maxMessageBytes));
  }

  /// A connection must leave as much free as it already holds, up to a quarter of the budget, so
  /// that it cannot starve the others.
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
