package io.kvorum.node.server.comparison;

import io.kvorum.node.runtime.config.NodeConfig;

/// When a member compares its state with the others'. Lives on the Raft loop.
final class ComparisonSchedule {

  /// What hashing takes at most: it reads everything, on every member. Values of 1 kB take a fifth.
  private static final long NANOS_PER_BYTE = 100;

  /// So many times as long there is no comparison that nobody has asked for. With three members
  /// that costs each about a hundredth of a processor.
  private static final long REST = 100;

  /// The first comparison waits no longer: by then the clients of a restarted member are back.
  private static final long LONGEST_FIRST_REST_NANOS = 10_000_000_000L;

  private final NodeConfig.Comparisons when;

  /// When the last comparison ended, or this member began.
  private long endedNanos;

  private long longestRestNanos = LONGEST_FIRST_REST_NANOS;

  /// The compact revision at the last comparison that found something out; before the first one
  /// there is none such.
  private long comparedAt = Long.MIN_VALUE;

  ComparisonSchedule(NodeConfig.Comparisons when, long nowNanos) {
    this.when = when;
    this.endedNanos = nowNanos;
  }

  /// @param accused whether somebody else has found this member wrong
  /// @param compactRevision the present one
  /// @param bytes the size of the state
  boolean isDue(long nowNanos, boolean accused, long compactRevision, long bytes) {
    long rested = nowNanos - endedNanos;
    long cost = bytes * NANOS_PER_BYTE;
    long interval = when.interval().toNanos();
    return (accused && rested >= cost)
        || (interval > 0 && rested >= interval)
        || (when.byItself()
            && compactRevision != comparedAt
            && rested >= Math.min(REST * cost, longestRestNanos));
  }

  /// @param compactRevision the one before the comparison
  void ended(long nowNanos, HashVerdict verdict, long compactRevision) {
    endedNanos = nowNanos;
    longestRestNanos = Long.MAX_VALUE;
    if (!(verdict instanceof HashVerdict.Unknown)) {
      comparedAt = compactRevision;
    }
  }
}
