package io.kvorum.bench.load;

import java.util.SortedMap;

/// The measurements of a watch load.
///
/// @param seconds from the first put to the last event
/// @param latencies of all events, from the sending of the put
/// @param faults violations of the watch guarantees, with their counts
public record WatchLoadResult(
    LoadResult puts,
    int watchers,
    double seconds,
    LatencyHistogram latencies,
    SortedMap<String, Long> faults) {

  public double ratePerSecond() {
    return latencies.total() / seconds;
  }
}
