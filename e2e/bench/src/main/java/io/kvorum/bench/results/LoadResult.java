package io.kvorum.bench.results;

import java.util.Map;

/// The measurements of a load, from either generator.
///
/// @param answered the requests that succeeded, or the events of a load with watchers
/// @param errors the count of each error
public record LoadResult(
    double seconds, long answered, double p50Millis, double p99Millis, Map<String, Long> errors) {

  /// Fails if a request has failed.
  public LoadResult checked() {
    if (!errors.isEmpty()) {
      throw new IllegalStateException("requests have failed: " + errors);
    }
    return this;
  }

  public long failed() {
    return errors.values().stream().mapToLong(Long::longValue).sum();
  }

  public Map<BenchMetric, Double> figures() {
    return Map.of(
        BenchMetric.RATE,
        answered / seconds,
        BenchMetric.P50,
        p50Millis,
        BenchMetric.P99,
        p99Millis,
        BenchMetric.FAILED,
        (double) failed());
  }
}
