package io.kvorum.node.core.lease;

/// Measures how long Raft may have been paused: since its last tick, or in a gap just before it.
///
/// A paused process runs its overdue tick first and then looks healthy, although it may have been
/// deposed. So a gap keeps counting for a while after it ends, until the lessor has seen it.
///
/// Threads: one thread calls `ticked`; any thread may call `since`.
public final class TickGaps {
  private static final long REMEMBERED_NANOS = 2 * Lessor.TICK_NANOS;

  private volatile Seen seen;

  /// @param gapNanos the longest gap that is remembered
  private record Seen(long lastTick, long gapNanos, long gapEnded) {}

  public TickGaps(long nowNanos) {
    this.seen = new Seen(nowNanos, 0, nowNanos);
  }

  /// Records a Raft tick.
  public void ticked(long nowNanos) {
    Seen before = seen;
    long gap = nowNanos - before.lastTick;
    boolean longer = gap >= before.gapNanos || nowNanos - before.gapEnded > REMEMBERED_NANOS;
    seen =
        longer
            ? new Seen(nowNanos, gap, nowNanos)
            : new Seen(nowNanos, before.gapNanos, before.gapEnded);
  }

  /// How long Raft may have been paused, in nanoseconds.
  public long since(long nowNanos) {
    Seen now = seen;
    long open = nowNanos - now.lastTick;
    return nowNanos - now.gapEnded > REMEMBERED_NANOS ? open : Math.max(open, now.gapNanos);
  }
}
