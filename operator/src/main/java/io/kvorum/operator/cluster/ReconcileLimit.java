package io.kvorum.operator.cluster;

import io.kvorum.node.net.limits.CpuLimit;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/// Limits how many clusters' passes work at a time. The others queue in order of arrival.
///
/// Hundreds of passes at once would exceed the operator's memory, and starve the thread that calls
/// the members. Their calls would time out, and each cluster would seem to have lost its quorum. A
/// pass that only waits stops counting, so unreachable clusters hold up no other.
final class ReconcileLimit {
  static final int MAX_PASSES = 16;

  /// A first pass makes TLS handshakes, which share one thread.
  static final int MAX_FIRST_PASSES = 4;

  /// Members that have not answered in this time are probably unreachable.
  static final Duration SILENCE = Duration.ofMillis(CpuLimit.OF_PROCESS.stretch(200));

  /// A pass that takes longer waits for something else, such as an admission webhook.
  static final Duration LONG_PASS = Duration.ofSeconds(CpuLimit.OF_PROCESS.stretch(2));

  private final Semaphore passes = new Semaphore(MAX_PASSES, true);
  private final Semaphore firstPasses = new Semaphore(MAX_FIRST_PASSES, true);

  /// Waits until a pass may begin.
  ///
  /// @param isFirst whether the operator has no connections to the cluster's members yet
  Permit acquire(boolean isFirst) {
    if (isFirst) {
      firstPasses.acquireUninterruptibly();
    }
    passes.acquireUninterruptibly();
    return new Permit(true, isFirst);
  }

  /// Lets a pass begin at once, and does not count it. A cut-over takes many passes while clients
  /// wait, and each would queue behind all other clusters.
  Permit bypass() {
    return new Permit(false, false);
  }

  /// What one pass counts for. Any thread may release it, and more than once.
  final class Permit {
    private final AtomicBoolean counts;
    private final AtomicBoolean countsAsFirst;

    private Permit(boolean isCounted, boolean isFirst) {
      counts = new AtomicBoolean(isCounted);
      countsAsFirst = new AtomicBoolean(isFirst);
    }

    /// @param age how long the pass has run
    /// @param silence how long it has been waiting for its members; handshakes count too
    void maybeRelease(Duration age, Duration silence) {
      if (age.compareTo(LONG_PASS) >= 0) {
        release();
      } else if (silence.compareTo(SILENCE) >= 0) {
        release(counts, passes);
      }
    }

    void release() {
      release(counts, passes);
      release(countsAsFirst, firstPasses);
    }

    private static void release(AtomicBoolean isHeld, Semaphore permits) {
      if (isHeld.getAndSet(false)) {
        permits.release();
      }
    }
  }
}
