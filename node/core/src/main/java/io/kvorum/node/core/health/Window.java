package io.kvorum.node.core.health;

import java.util.Arrays;

/// The longest delay of each of the last periods. Missing periods count as 0.
///
/// A member compares its own median with its peers' upper quartile. So when all slow down together,
/// each sees the others' problems before its own.
final class Window {
  private static final int PERIODS = 15;

  private final long[] samples = new long[PERIODS];
  private final long[] sorted = new long[PERIODS];
  private int newest;
  private long running;

  void add(long millis) {
    running = Math.max(running, millis);
  }

  void endPeriod() {
    newest = (newest + 1) % PERIODS;
    samples[newest] = running;
    running = 0;
    System.arraycopy(samples, 0, sorted, 0, PERIODS);
    Arrays.sort(sorted);
  }

  /// The median, or the newest sample if that is less: a problem that has ended does not count.
  long lasting() {
    return Math.min(sorted[PERIODS / 2], samples[newest]);
  }

  long upperQuartile() {
    return sorted[PERIODS * 3 / 4];
  }
}
