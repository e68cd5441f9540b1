package io.kvorum.bench.kubernetes;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;

/// The trials of one system, in the order in which they ran.
///
/// @param description its version, or its endpoints
/// @param error what kept a further trial from running or ending, such as a member's exit
record SystemTrials(String name, String description, List<Trial> trials, Optional<String> error) {

  /// A trial and what it cost. The figures of the servers are known only for local members.
  ///
  /// @param serverCores the CPU time of all members divided by the trial's length
  /// @param generatorCores the same for this process
  /// @param applyMicros a Kvorum member's CPU time for applying, for each answered write
  record Trial(
      TrialResult result,
      OptionalDouble serverCores,
      OptionalDouble residentMegabytes,
      double generatorCores,
      OptionalDouble applyMicros,
      boolean confirms) {
    Trial confirming() {
      return new Trial(result, serverCores, residentMegabytes, generatorCores, applyMicros, true);
    }
  }

  /// The largest number of nodes that passed a confirming trial, or 0.
  int largestPassed() {
    return trials.stream()
        .filter(Trial::confirms)
        .map(Trial::result)
        .filter(TrialResult::passed)
        .mapToInt(TrialResult::nodes)
        .max()
        .orElse(0);
  }

  /// The smallest trial above all that passed.
  Optional<Trial> smallestFailed() {
    int passed = largestPassed();
    return trials.stream()
        .filter(trial -> !trial.result().passed() && trial.result().nodes() > passed)
        .min(Comparator.comparingInt(trial -> trial.result().nodes()));
  }
}
