package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import java.util.concurrent.TimeUnit;

/// Decides whether NOSPACE should be raised. It ends only with clearly more room than it began
/// with, so that it does not come and go. Any thread may call it.
final class SpaceAlarm {
  /// Writes wait for this long before a disk counts as full. Trimming the log or a RocksDB
  /// compaction often makes room sooner.
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /// The alarm ends when its cause has been gone for this long.
  private static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// The alarm ends when the rejected write would fit into this share of the quota.
  private static final double ENDING_SHARE = 0.95;

  private final long quotaBytes;
  private long rejectedBytes;
  private boolean wasDiskFull;
  private long lastRoomNanos;
  private long lastCauseNanos;

  SpaceAlarm(long quotaBytes, long nowNanos) {
    this.quotaBytes = quotaBytes;
    lastRoomNanos = nowNanos;
    lastCauseNanos = nowNanos;
  }

  /// Records that the quota had no room for a write.
  synchronized void rejected(long bytes, long nowNanos) {
    // A write that can never fit must not keep the alarm for ever.
    rejectedBytes = Math.min(bytes, quotaBytes / 2);
    lastCauseNanos = nowNanos;
  }

  /// What follows from a measurement.
  enum Action {
    /// The cluster's disk is full. The members that are short raise the alarm.
    RAISE,
    KEEP,
    END
  }

  /// @param usedBytes what counts against the quota
  synchronized Action step(long nowNanos, long usedBytes, DiskBudget budget) {
    Disk disk = budget.cluster();
    if (disk.spareBytes() >= 0) {
      lastRoomNanos = nowNanos;
    }
    boolean isDiskFull = nowNanos - lastRoomNanos >= GRACE_NANOS;
    wasDiskFull = isDiskFull || (wasDiskFull && disk.ampleBytes() < 0);
    if (wasDiskFull
        || disk.spareBytes() < 0
        || !budget.hearsQuorum()
        || usedBytes + rejectedBytes > quotaBytes * ENDING_SHARE) {
      lastCauseNanos = nowNanos;
    }
    if (isDiskFull) {
      return Action.RAISE;
    }
    return nowNanos - lastCauseNanos < CALM_NANOS ? Action.KEEP : Action.END;
  }
}
