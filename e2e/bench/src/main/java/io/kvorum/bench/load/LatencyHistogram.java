package io.kvorum.bench.load;

import io.kvorum.bench.results.LoadResult;
import java.util.Map;
import java.util.TreeMap;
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

  /// The result of a load that ends now.
  LoadResult result(long begunNanos, Map<String, Long> errors) {
    return new LoadResult(
        (System.nanoTime() - begunNanos) / 1e9,
        total(),
        percentileMillis(0.5),
        percentileMillis(0.99),
        new TreeMap<>(errors));
  }

  /// The percentile for `share`, which is between 0 and 1.
  public double percentileMillis(double share) {
    return histogram.getValueAtPercentile(100 * share) / 1e6;
  }
}
