package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;

/// A group of cases that share a cluster.
interface BenchScenario {

  /// What the progress lines call it.
  String name();

  int members();

  /// Measures all its cases on one contender, whose clusters it starts and removes.
  void run(Run run);

  /// One contender's turn in one round.
  ///
  /// @param contender its place in the comparison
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
