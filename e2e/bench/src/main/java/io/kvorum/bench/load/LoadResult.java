package io.kvorum.bench.load;

import java.util.SequencedMap;
import java.util.SortedMap;

/// The measurements of a load.
///
/// @param latencies of all requests that succeeded
/// @param kinds the same for each kind of request, where there are several
/// @param errors the count of each error
public record LoadResult(
    double seconds,
    LatencyHistogram latencies,
    SequencedMap<String, LatencyHistogram> kinds,
    SortedMap<String, Long> errors) {

  public double ratePerSecond() {
    return latencies.total() / seconds;
  }

  public long failed() {
    return errors.values().stream().mapToLong(Long::longValue).sum();
  }
}
