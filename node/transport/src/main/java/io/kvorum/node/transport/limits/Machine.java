package io.kvorum.node.transport.limits;

import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.net.limits.RequestLimit;
import io.kvorum.node.transport.logging.Protections;
import java.util.function.LongSupplier;

/// What one member or proxy runs on. It is passed down from the start, so that members of different
/// sizes can share a JVM. Code that serves a client finds it at the client's connection.
///
/// @param cpus how many it plans its threads for
/// @param clock nanoseconds that never go back. Leases, tokens, comparisons and waits for memory
///   follow it. A duration that is only measured uses the JVM's clock, and Raft counts ticks.
public record Machine(HeapBudget heap, int cpus, LongSupplier clock, Protections protections) {

  /// The heap, the CPUs and the clock of this JVM, with counters that begin at zero.
  public static Machine ofProcess() {
    return new Machine(
        HeapBudget.ofProcess(),
        Runtime.getRuntime().availableProcessors(),
        System::nanoTime,
        new Protections());
  }

  /// The largest request that fits in the heap. It is a new object, so keep it for repeated use.
  public RequestLimit requests() {
    return new RequestLimit(heap.heapBytes());
  }

  public long nanos() {
    return clock.getAsLong();
  }
}
