package io.kvorum.bench.load;

import org.HdrHistogram.Histogram;

/// Takes durations in nanoseconds and reports them in milliseconds, accurate to 1%. Only one thread
/// may write to it.
public final class LatencyHistogram {

  private final Histogram histogram = new Histogram(Long.MAX_VALUE, 2);

  public void record(long nanos) {
    histogram.recordValue(Math.max(nanos, 0));
  }

  public long total() {
    return histogram.getTotalCount();
  }

  double meanMillis() {
    return histogram.getMean() / 1e6;
  }

  double maxMillis() {
    return histogram.getMaxValue() / 1e6;
  }

  /// The percentile for `share`, which is between 0 and 1.
  public double percentileMillis(double share) {
    return histogram.getValueAtPercentile(100 * share) / 1e6;
  }
}
