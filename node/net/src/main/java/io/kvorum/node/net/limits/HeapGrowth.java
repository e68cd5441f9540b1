package io.kvorum.node.net.limits;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.util.Objects;
import java.util.function.LongSupplier;

/// Triggers a garbage collection before the heap grows far, and shrinks the heap after a peak.
///
/// The serial collector is the cheapest for members and the operator, but it lets the heap grow to
/// its maximum first. It then pauses for a long time and never returns the memory. The launcher
/// chooses the collector and sets how much the heap may grow.
///
/// Large responses are live data that a collection would have to move. So the collection waits
/// until they are sent, unless there is far more garbage.
public final class HeapGrowth {

  /// The allowed growth in MiB. If it is unset, the collector alone manages the heap.
  private static final String PROPERTY = "kvorum.heap-growth";

  /// While large responses are in flight, the heap may grow to this multiple of its bound.
  private static final int MAX_STEPS = 8;

  /// After this many checks, a heap that has stayed large is collected again, because its data may
  /// have died. The wait doubles each time.
  private static final int FIRST_WAIT = 60;

  private static final int LONGEST_WAIT = 16 * FIRST_WAIT;

  private static final long FULL_BYTES =
      HeapBudget.ofProcess().heapBytes() - HeapBudget.ofProcess().collectorBytes();

  private final long step;
  private final LongSupplier size;
  private final LongSupplier answers;
  private final Runnable collection;

  /// The heap is collected when it exceeds this size, not counting responses.
  private long bound;

  private final long firstBound;
  private int wait = FIRST_WAIT;
  private int looks;

  HeapGrowth(long step, LongSupplier size, LongSupplier answers, Runnable collection) {
    this.step = step;
    this.size = size;
    this.answers = answers;
    this.collection = collection;
    setBound();
    firstBound = bound;
  }

  /// Returns an instance for this process.
  ///
  /// @param answers the bytes of responses in flight
  public static HeapGrowth ofProcess(LongSupplier answers) {
    return new HeapGrowth(
        Long.getLong(PROPERTY, Long.MAX_VALUE >> 26) << 20,
        Runtime.getRuntime()::totalMemory,
        answers,
        System::gc);
  }

  /// Whether the last collections have left seven eighths of this process's heap in use.
  public static boolean isNearlyFull() {
    Runtime heap = Runtime.getRuntime();

    return heap.totalMemory() - heap.freeMemory() > FULL_BYTES
        && ManagementFactory.getMemoryPoolMXBeans().stream()
                .map(MemoryPoolMXBean::getCollectionUsage)
                .filter(Objects::nonNull)
                .mapToLong(MemoryUsage::getUsed)
                .sum()
            > FULL_BYTES;
  }

  /// Checks the heap size. Call it about once a second.
  public void poll() {
    long underWay = answers.getAsLong();
    long rest = size.getAsLong() - underWay;
    boolean grown = rest > (underWay < step ? bound : MAX_STEPS * bound);
    if (grown || (rest > firstBound && underWay < step && ++looks >= wait)) {
      wait = grown ? FIRST_WAIT : Math.min(2 * wait, LONGEST_WAIT);
      looks = 0;
      collection.run();
      setBound();
    }
  }

  /// Sets the next bound. It grows with the live data, because a longer collection must free more.
  private void setBound() {
    long alive = size.getAsLong() - answers.getAsLong();
    bound = alive + Math.max(step, alive / 2);
  }
}
