package io.kvorum.suite.history;

import java.util.List;
import java.util.Map;

/// The responses that one watcher received, across all members it connected to.
///
/// @param startRevision the start revision of its first request
record WatchHistory(String watcher, Span span, long startRevision, List<Delivery> deliveries) {

  /// One response: the changes in it, or none if it tells the progress alone.
  ///
  /// @param revision the highest one that it vouches for
  /// @param previous the `prev_kv` of each change that came with one
  record Delivery(
      long received, long revision, List<KeyChange> changes, Map<KeyChange, KeyChange> previous) {}
}
