package io.kvorum.node.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// A transfer of up to 500 MB/s runs for five minutes on a model of a disk, in steps of 1 ms.
final class TransferThrottleTest {
  private static final long MILLI = 1_000_000;
  private static final int STEPS = 300_000;
  private static final int CHUNK_BYTES = 500_000;

  private final TransferThrottle pace = new TransferThrottle(0);
  private int slowSyncs;

  /// The disk allows a burst of 100 ms. Beyond that, a sync waits for the next period.
  private long megabytesPerSecond(long diskMegabytesPerSecond, long syncMillis, int syncingSteps) {
    pace.synced(MILLI, 1_000 * MILLI);
    long bytes = 0;
    long allowed = 0;
    long resumeAt = 0;
    for (int step = 0; step < STEPS; step++) {
      long now = (2_000 + step) * MILLI;
      allowed = step % 100 == 0 ? diskMegabytesPerSecond * 100_000 : allowed;
      if (now >= resumeAt && allowed > 0) {
        allowed -= CHUNK_BYTES;
        bytes += CHUNK_BYTES;
        resumeAt = now + pace.delayNanos(CHUNK_BYTES, now);
      }
      if (step < syncingSteps) {
        long millis = allowed > 0 ? syncMillis : 100 - step % 100;
        slowSyncs += millis > 3 ? 1 : 0;
        pace.synced(millis * MILLI, now);
      }
    }
    return bytes / STEPS / 1_000;
  }

  @Test
  void limitedDisk_isMostlyUsed_andFewSyncsWait() {
    assertThat(megabytesPerSecond(125, 1, STEPS)).isGreaterThan(90);
    assertThat(slowSyncs).isLessThan(STEPS / 100);
  }

  @Test
  void fastDisk_isNotCapped() {
    assertThat(megabytesPerSecond(1_000, 1, STEPS)).isEqualTo(500);
  }

  /// The transfer stalled too, so the rate drops to its minimum.
  @Test
  void oneStall_limitsTheTransferOnlyForSeconds() {
    pace.synced(MILLI, 1_000 * MILLI);
    var _ = pace.delayNanos(CHUNK_BYTES, 1_100 * MILLI);
    pace.synced(200 * MILLI, 1_400 * MILLI);
    long bytes = 0;
    long now = 1_400 * MILLI;
    for (; bytes < 1_000_000_000; bytes += CHUNK_BYTES) {
      now += Math.max(MILLI, pace.delayNanos(CHUNK_BYTES, now));
      pace.synced(MILLI, now);
    }
    assertThat(now / MILLI - 1_400).isBetween(4_000L, 8_000L);
  }

  @Test
  void limit_endsWithTheWrites() {
    assertThat(megabytesPerSecond(1_000, 50, 3_000)).isGreaterThan(490);
  }

  @Test
  void syncsThatStaySlow_doNotStopTheTransfer() {
    assertThat(megabytesPerSecond(1_000, 50, STEPS)).isBetween(30L, 35L);
  }
}
