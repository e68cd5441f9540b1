package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;

/// Measures how long a fourth member takes to catch up with a loaded cluster.
///
/// @param keys the number of keys in the cluster
record CatchUpScenario(long keys) implements BenchScenario {

  static final String NAME = "fourth member caught up";

  private static final int MEMBERS = 3;

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public int members() {
    return MEMBERS;
  }

  @Override
  public void run(Run run) {
    try (BenchCluster cluster = run.start(MEMBERS)) {
      ComparisonRun.say("  loading %,d keys".formatted(keys));
      var _ = LargeStoreScenario.fill(cluster, run.settings(), keys);
      double seconds = cluster.addMember();
      run.add(
          new BenchCase(MEMBERS, NAME),
          new ComparisonResults.Measurement().with(BenchMetric.SECONDS, seconds));
    }
  }
}
