package io.kvorum.node.server.member;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;

/// Decides when to compact history, and up to which revision. The caller passes in the time and the
/// current revision at regular intervals.
///
/// Every member tracks the revisions, so that a new leader continues where the old one stopped.
sealed interface AutoCompaction {

  /// The interval between calls of [#step].
  Duration pace();

  /// Records the current revision and returns the revision to compact to, if any.
  ///
  /// @param mayCompact whether this member is the leader and has no compaction in flight
  OptionalLong step(long nowNanos, long revision, boolean mayCompact);

  /// Records that the store is compacted to this revision, by this member or by someone else.
  void compacted(long nowNanos, long revision);

  /// Retains one period of history. It first compacts after one period, then every period or hour,
  /// whichever is shorter, to the revision of one period ago.
  final class Periodic implements AutoCompaction {

    private static final Duration LONGEST_INTERVAL = Duration.ofHours(1);
    private static final int STEPS_AN_INTERVAL = 10;

    /// A lower bound, so that a tiny period does not keep the timer busy.
    private static final Duration SHORTEST_PACE = Duration.ofMillis(100);

    private final Duration period;
    private final Duration interval;
    private final Duration pace;

    /// Invariant: the first is the revision of one period ago, or at start if that is later.
    private final Deque<Long> revisions = new ArrayDeque<>();

    private final long kept;
    private long lastNanos;
    private long lastRevision;
    private boolean first = true;

    Periodic(Duration period, long nowNanos) {
      this.period = period;
      interval = period.compareTo(LONGEST_INTERVAL) < 0 ? period : LONGEST_INTERVAL;
      Duration tenth = interval.dividedBy(STEPS_AN_INTERVAL);
      pace = tenth.compareTo(SHORTEST_PACE) < 0 ? SHORTEST_PACE : tenth;
      kept = period.dividedBy(pace) + 1;
      lastNanos = nowNanos;
    }

    @Override
    public Duration pace() {
      return pace;
    }

    @Override
    public OptionalLong step(long nowNanos, long revision, boolean mayCompact) {
      long target = revisions.isEmpty() ? 0 : revisions.getFirst();
      revisions.addLast(revision);
      if (revisions.size() > kept) {
        revisions.removeFirst();
      }
      long waited = nowNanos - lastNanos;
      boolean due = waited >= (first ? period : interval).toNanos();
      return mayCompact && due && target > lastRevision
          ? OptionalLong.of(target)
          : OptionalLong.empty();
    }

    @Override
    public void compacted(long nowNanos, long revision) {
      first = false;
      lastNanos = nowNanos;
      lastRevision = revision;
    }
  }

  /// Retains a number of revisions. It checks every five minutes.
  final class Revisions implements AutoCompaction {

    private static final Duration PACE = Duration.ofMinutes(5);

    private final long count;
    private final long beganNanos;
    private long lastRevision;

    Revisions(long count, long nowNanos) {
      this.count = count;
      beganNanos = nowNanos;
    }

    @Override
    public Duration pace() {
      return PACE;
    }

    @Override
    public OptionalLong step(long nowNanos, long revision, boolean mayCompact) {
      long target = revision - count;
      return mayCompact && nowNanos - beganNanos >= PACE.toNanos() && target > lastRevision
          ? OptionalLong.of(target)
          : OptionalLong.empty();
    }

    @Override
    public void compacted(long nowNanos, long revision) {
      lastRevision = revision;
    }
  }
}
