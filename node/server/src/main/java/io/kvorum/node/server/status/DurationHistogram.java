package io.kvorum.node.server.status;

import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/// A histogram of durations, with bucket bounds that double. Recording takes no lock and allocates
/// nothing.
public final class DurationHistogram {
  private final double[] bounds;
  private final LongAdder[] counts;
  private final LongAdder nanos = new LongAdder();

  /// @param firstSeconds the upper bound of the first bucket
  /// @param buckets the number of bounded buckets; one more holds all longer durations
  public DurationHistogram(double firstSeconds, int buckets) {
    bounds = new double[buckets];
    for (int i = 0; i < buckets; i++) {
      bounds[i] = firstSeconds * (1L << i);
    }
    counts = new LongAdder[buckets + 1];
    Arrays.setAll(counts, _ -> new LongAdder());
  }

  public void took(long nanoseconds) {
    double seconds = nanoseconds / 1e9;
    int bucket = 0;
    while (bucket < bounds.length && seconds > bounds[bucket]) {
      bucket++;
    }
    counts[bucket].increment();
    nanos.add(nanoseconds);
  }

  /// Returns the counts so far. They are per bucket, not cumulative.
  public Read read() {
    return new Read(
        bounds.clone(),
        Arrays.stream(counts).mapToLong(LongAdder::sum).toArray(),
        nanos.sum() / 1e9);
  }

  /// A snapshot of a histogram.
  @SuppressWarnings("ArrayRecordComponent") // the arrays are fresh copies
  public record Read(double[] bounds, long[] counts, double sumSeconds) {}
}
