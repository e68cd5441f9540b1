package io.kvorum.node.server.pipeline.space;

import io.kvorum.node.storage.disk.DiskSpace;
import java.util.concurrent.TimeUnit;

/// Decides whether a member's own NOSPACE should be raised. It ends only with clearly more room
/// than it began with, so that it does not come and go. Any thread may call it.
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

  /// Returns whether the alarm should be raised from now on.
  ///
  /// @param usedBytes what counts against the quota
  synchronized boolean step(
      long nowNanos, boolean isRaised, long usedBytes, MemberDisk.Measurement measured) {
    DiskSpace disk = measured.usable();
    if (disk.spareBytes() >= 0) {
      lastRoomNanos = nowNanos;
    }
    boolean isDiskFull = measured.isNearlyFull() || nowNanos - lastRoomNanos >= GRACE_NANOS;
    wasDiskFull = isDiskFull || (wasDiskFull && disk.spareBytes() < disk.marginBytes() / 2);
    if (wasDiskFull
        || disk.spareBytes() < 0
        || usedBytes + rejectedBytes > quotaBytes * ENDING_SHARE) {
      lastCauseNanos = nowNanos;
    }
    return isDiskFull || (isRaised && nowNanos - lastCauseNanos < CALM_NANOS);
  }
}
