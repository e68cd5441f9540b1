package io.kvorum.node.transport.limits;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/// A circuit breaker for memory that [ClientMemory] fails to count. When live data fills seven
/// eighths of the heap, it blocks the sender with the most recent input. Thread-safe.
final class HeapBreaker {
  /// Abandoned calls time out in this time.
  static final Duration BLOCK = Duration.ofSeconds(10);

  /// The heap is measured after this much input.
  private static final long CHECK_BYTES = 256 << 10;

  /// A sender with less is never blocked, so an administrator can work on a heap that stays full.
  private static final long LIGHT_CLIENT_BYTES = 1 << 20;

  private final long heapBytes;
  private final LongUnaryOperator liveBytesIfAbove;
  private final LongSupplier nanos;

  /// When each block began.
  private final Map<Object, Long> blocked = new ConcurrentHashMap<>();

  /// By sender. The counters are halved after input of four times the heap.
  private final Map<Object, Long> input = new HashMap<>();

  private long bytesSinceCheck;
  private long bytesSinceHalving;
  private long liveBytesAtBlock;

  /// @param liveBytesIfAbove see [LiveHeap#bytesIfAbove]
  HeapBreaker(long heapBytes, LongUnaryOperator liveBytesIfAbove, LongSupplier nanos) {
    this.heapBytes = heapBytes;
    this.liveBytesIfAbove = liveBytesIfAbove;
    this.nanos = nanos;
  }

  /// Returns a breaker that blocks nobody, as for peers.
  static HeapBreaker disabled() {
    return new HeapBreaker(0, _ -> 0, () -> 0);
  }

  boolean blocks(Object sender) {
    Long since = blocked.get(sender);
    return since != null && nanos.getAsLong() - since < BLOCK.toNanos();
  }

  /// Counts input, and returns whether one more sender is blocked now.
  synchronized boolean received(Object sender, long bytes) {
    input.merge(sender, bytes, Long::sum);
    bytesSinceCheck += bytes;
    if (bytesSinceCheck < CHECK_BYTES) {
      return false;
    }
    bytesSinceHalving += bytesSinceCheck;
    bytesSinceCheck = 0;
    if (bytesSinceHalving >= 4 * heapBytes) {
      bytesSinceHalving = 0;
      input.replaceAll((_, sum) -> sum / 2);
      input.values().removeIf(sum -> sum < ConnectionMemory.STEP_BYTES);
    }
    return input.getOrDefault(sender, 0L) >= LIGHT_CLIENT_BYTES && maybeBlockHeaviest();
  }

  /// A blocked sender's memory may take a while to go. Only further growth points to a second one.
  private boolean maybeBlockHeaviest() {
    blocked.keySet().removeIf(sender -> !blocks(sender));
    long limit = blocked.isEmpty() ? heapBytes / 8 * 7 : liveBytesAtBlock + heapBytes / 64;
    long live = liveBytesIfAbove.applyAsLong(limit);
    if (live <= limit) {
      return false;
    }
    liveBytesAtBlock = live;
    Object heaviest = Collections.max(input.entrySet(), Map.Entry.comparingByValue()).getKey();
    input.remove(heaviest);
    blocked.put(heaviest, nanos.getAsLong());
    return true;
  }
}
