package io.kvorum.bench.kubernetes;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// What the API servers saw in one trial.
///
/// @param restartSeconds until the restarted API server's watches had caught up; 0 if none did
/// @param failures reads, compactions and watches that failed
/// @param faults promises that a watch broke
record TrialResult(
    int nodes,
    double seconds,
    Writes writes,
    double worstLagMillis,
    int compactions,
    double restartSeconds,
    List<String> failures,
    List<String> faults,
    Generator generator) {

  /// The writes of objects. The percentiles are of those that were answered.
  ///
  /// @param missed those that were late, failed, got no answer or were never sent
  /// @param compactingP99Millis of the writes in the first fifth of the time between compactions
  record Writes(
      long due,
      long answered,
      long missed,
      double p50Millis,
      double p99Millis,
      double compactingP99Millis,
      double restartingP99Millis,
      double usualP99Millis,
      List<Double> p99ByPeriod,
      List<String> errors) {

    double missedShare() {
      return (double) missed / Math.max(1, due);
    }
  }

  /// How hard the generator's only thread worked.
  ///
  /// @param busyShare its CPU time divided by the trial's length
  /// @param longestStallMillis the longest time between two of its ticks
  record Generator(double busyShare, double longestStallMillis) {}

  /// Why the store did not serve this many nodes. Empty if it did.
  List<String> shortfalls() {
    var reasons = new ArrayList<String>();
    if (writes.missedShare() > KubernetesModel.MAX_MISSED_SHARE) {
      reasons.add(
          String.format(
              Locale.ROOT,
              "%.2f%% of the writes took a second or failed",
              100 * writes.missedShare()));
      reasons.addAll(writes.errors());
    }
    if (worstLagMillis * 1e6 > KubernetesModel.LIMIT_NANOS) {
      reasons.add(String.format(Locale.ROOT, "a watch lagged %.1f s", worstLagMillis / 1e3));
    }
    reasons.addAll(failures);
    reasons.addAll(faults);
    return reasons;
  }

  boolean passed() {
    return shortfalls().isEmpty();
  }
}
