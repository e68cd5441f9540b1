package io.kvorum.node.server.pipeline;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Makes snapshots and backups give way to the log's syncs.
///
/// A disk does not tell its speed, and a cloud's disk delays all operations once it is at its
/// limit. So the transfers share one rate, which is found as TCP finds its own: it drops when a
/// sync takes much longer than without them, and otherwise rises. An idle log sets no limit.
public final class TransferThrottle {
  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /// The log or the transfers count as idle after this long.
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// A sync that is faster than this harms no client.
  private static final long HARMLESS_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  /// 32 MB/s, a quarter of a cloud's disk. A transfer must end even if something else slows the
  /// syncs.
  private static final double MIN_BYTES_PER_NANO = 0.032;

  private static final int TOLERATED_SLOWDOWN = 3;
  private static final double DECREASE = 0.75;
  private static final double INCREASE = 1.02;
  private static final int AVERAGED_WINDOWS = 32;

  /// [#INCREASE] undoes a drop in this many windows. If all were fast, the drop had another cause
  /// than the disk's limit, and the rate rises as fast as it falls.
  private static final int RECOVERY_WINDOWS = 16;

  private double bytesPerNano = Double.POSITIVE_INFINITY;

  /// The slowest sync of a window without transfers, on average.
  private long quietNanos;

  /// How many windows are slow anyway, as during flushes. The rate makes up for as many drops.
  private double quietSlowShare;

  private long lastSyncAt;

  /// When the bytes so far are paid for.
  private long paidAt;

  private long windowBeganAt;
  private long windowBytes;
  private long slowestNanos;

  /// The windows since the last drop.
  private int fastWindows;

  public TransferThrottle(long nowNanos) {
    windowBeganAt = nowNanos;
    lastSyncAt = nowNanos - IDLE_NANOS;
    paidAt = nowNanos - IDLE_NANOS;
  }

  /// Waits until a transfer may go on after it has read or written this much.
  public void await(long bytes) {
    LockSupport.parkNanos(delayNanos(bytes, System.nanoTime()));
  }

  synchronized long delayNanos(long bytes, long nowNanos) {
    if (nowNanos - lastSyncAt >= IDLE_NANOS || nowNanos - paidAt >= IDLE_NANOS) {
      bytesPerNano = Double.POSITIVE_INFINITY;
      beginWindow(nowNanos);
    }
    windowBytes += bytes;
    // A short pause may be made up for.
    paidAt = Math.max(paidAt, nowNanos - WINDOW_NANOS / 10) + (long) (bytes / bytesPerNano);
    return Math.max(0, paidAt - nowNanos);
  }

  synchronized void synced(long tookNanos, long nowNanos) {
    lastSyncAt = nowNanos;
    slowestNanos = Math.max(slowestNanos, tookNanos);
    if (nowNanos - windowBeganAt < WINDOW_NANOS) {
      return;
    }
    boolean isSlow = slowestNanos > Math.max(HARMLESS_NANOS, TOLERATED_SLOWDOWN * quietNanos);
    if (nowNanos - paidAt >= IDLE_NANOS) {
      quietNanos += (slowestNanos - quietNanos) / (quietNanos == 0 ? 1 : AVERAGED_WINDOWS);
      quietSlowShare += ((isSlow ? 1 : 0) - quietSlowShare) / AVERAGED_WINDOWS;
    } else if (isSlow) {
      double reached = (double) windowBytes / (nowNanos - windowBeganAt);
      bytesPerNano = Math.max(MIN_BYTES_PER_NANO, Math.min(reached, DECREASE * bytesPerNano));
      fastWindows = 0;
    } else if (++fastWindows > RECOVERY_WINDOWS) {
      bytesPerNano /= DECREASE;
    } else {
      bytesPerNano *= INCREASE / Math.pow(DECREASE, quietSlowShare);
    }
    beginWindow(nowNanos);
  }

  private void beginWindow(long nowNanos) {
    windowBeganAt = nowNanos;
    windowBytes = 0;
    slowestNanos = 0;
  }
}
