package io.kvorum.node.transport.limits;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.util.Objects;

/// Measures the live data of this process, under any collector.
final class LiveHeap {
  private LiveHeap() {}

  /// Returns the live bytes if they exceed the limit, else any number up to it. It collects only to
  /// confirm what the last collections have found.
  static long bytesIfAbove(long limit) {
    if (usedBytes() <= limit || survivingBytes() <= limit) {
      return 0;
    }
    System.gc();
    return survivingBytes();
  }

  private static long usedBytes() {
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }

  private static long survivingBytes() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .map(MemoryPoolMXBean::getCollectionUsage)
        .filter(Objects::nonNull)
        .mapToLong(MemoryUsage::getUsed)
        .sum();
  }
}
