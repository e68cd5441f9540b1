package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;

/// A group of cases that share a cluster.
interface BenchScenario {

  /// The scenario's name in progress lines.
  String name();

  int members();

  /// Measures all cases on one system. Starts and removes the clusters that it needs.
  void run(Run run);

  /// The run of one system in one round.
  ///
  /// @param contender the system's index in the comparison
  record Run(
      SystemUnderTest program,
      int contender,
      ComparisonConfig settings,
      ComparisonResults results) {

    BenchCluster start(int members) {
      return new BenchCluster(program, members, settings.folder(), settings.quotaBytes());
    }

    void add(BenchCase what, ComparisonResults.Measurement measurement) {
      results.add(what, contender, measurement);
      var line = new StringBuilder("  " + what.name() + ":");
      measurement
          .figures()
          .forEach((figure, value) -> {
            boolean shown =
                switch (figure) {
                  case RATE, SECONDS, LONGEST, CPU, START_CPU, RESIDENT, P99 -> true;
                  case FAILED -> value > 0;
                  case P50, P999, WRITTEN, LOAD_CPU -> false;
                };
            if (shown) {
              line.append(" %s %s;".formatted(figure.format(value), figure.text()));
            }
          });
      ComparisonRun.say(line.substring(0, line.length() - 1));
    }
  }
}
