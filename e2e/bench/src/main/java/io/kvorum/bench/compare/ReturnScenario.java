package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.ReturningClients;
import java.util.ArrayList;

/// Kills a member that has many clients and starts it again at once. Measures the time from that
/// start until the last client has its watch back.
record ReturnScenario() implements BenchScenario {

  static final String NAME = "all clients served after kill -9";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public int members() {
    return 1;
  }

  @Override
  public void run(Run run) {
    try (BenchCluster cluster = run.start(members())) {
      run.add(new BenchCase(members(), NAME), measure(cluster, run.settings()));
    }
  }

  static ComparisonResults.Measurement measure(BenchCluster cluster, ComparisonConfig settings) {
    var seconds = new ArrayList<Double>();
    var cpu = new ArrayList<Double>();
    try (var clients =
        new ReturningClients(cluster.leader(), cluster.security(), settings.returningClients())) {
      long _ = clients.awaitServed();
      for (int trial = 0; trial < settings.trials(); trial++) {
        cluster.member(0).kill();
        long begun = System.nanoTime();
        double _ = cluster.restart(0);
        seconds.add((clients.awaitServed() - begun) / 1e9);
        cpu.add(cluster.cpuSeconds());
      }
    }
    return new ComparisonResults.Measurement()
        .with(BenchMetric.SECONDS, StartScenario.median(seconds))
        .with(BenchMetric.START_CPU, StartScenario.median(cpu));
  }
}
