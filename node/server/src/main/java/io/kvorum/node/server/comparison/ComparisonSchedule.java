package io.kvorum.node.server.comparison;

import io.kvorum.node.runtime.config.NodeConfig;

/// Decides when a member compares its state with the other members'. Confined to the Raft loop.
final class ComparisonSchedule {

  /// An upper bound for the cost of hashing, which reads the whole state on every member. With 1 kB
  /// values it costs a fifth of this.
  private static final long NANOS_PER_BYTE = 100;

  /// The pause between automatic comparisons, as a multiple of their cost. With three members, each
  /// spends about 1% of a core.
  private static final long PAUSE_FACTOR = 100;

  /// The longest wait for the first comparison. By then a restarted member's clients are back.
  private static final long MAX_FIRST_DELAY_NANOS = 10_000_000_000L;

  private final NodeConfig.Comparisons when;

  /// When the last comparison ended, or when this member started.
  private long endedNanos;

  private long maxDelayNanos = MAX_FIRST_DELAY_NANOS;

  /// The compact revision at the last conclusive comparison; an impossible value before the first.
  private long comparedAt = Long.MIN_VALUE;

  ComparisonSchedule(NodeConfig.Comparisons when, long nowNanos) {
    this.when = when;
    this.endedNanos = nowNanos;
  }

  /// @param accused whether another member has reported this one as corrupt
  /// @param compactRevision the current compact revision
  /// @param bytes the size of the state
  boolean isDue(long nowNanos, boolean accused, long compactRevision, long bytes) {
    long rested = nowNanos - endedNanos;
    long cost = bytes * NANOS_PER_BYTE;
    long interval = when.interval().toNanos();
    return (accused && rested >= cost)
        || (interval > 0 && rested >= interval)
        || (when.byItself()
            && compactRevision != comparedAt
            && rested >= Math.min(PAUSE_FACTOR * cost, maxDelayNanos));
  }

  /// @param compactRevision the compact revision before the comparison
  void ended(long nowNanos, HashVerdict verdict, long compactRevision) {
    endedNanos = nowNanos;
    maxDelayNanos = Long.MAX_VALUE;
    if (!(verdict instanceof HashVerdict.Unknown)) {
      comparedAt = compactRevision;
    }
  }
}
