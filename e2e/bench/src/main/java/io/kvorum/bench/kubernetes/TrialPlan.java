package io.kvorum.bench.kubernetes;

import java.time.Duration;

/// The size and length of one trial.
///
/// @param timeout the trial ends early if the writes or a watch fall this far behind
/// @param restarts whether an API server restarts
record TrialPlan(int nodes, Duration duration, Duration timeout, boolean restarts) {

  /// The time between the compactor's rounds. It is shortened so that every trial has a compaction.
  double compactionSeconds() {
    return Math.min(KubernetesModel.COMPACTION_SECONDS, duration.toNanos() / 2e9);
  }
}
