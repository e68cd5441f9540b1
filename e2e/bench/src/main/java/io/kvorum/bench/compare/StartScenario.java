package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.RequestTemplate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Measures the time from the start to the first put, and the first seconds of load. Clusters of
/// several members use peer TLS.
record StartScenario(int members) implements BenchScenario {

  static final String NAME = "fresh start to first put";

  static final int SECONDS_OF_LOAD = 3;
  private static final int CLIENTS = 10;

  /// The name of the case for one second of load, counted from 1.
  static String loadOf(int second) {
    return "puts in second " + second + " after a start";
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void run(Run run) {
    SystemUnderTest program = members == 1 ? run.program() : run.program().withPeerTls();
    var seconds = new ArrayList<Double>();
    var cpu = new ArrayList<Double>();
    var rates = new ArrayList<List<Double>>();
    for (int trial = 0; trial < run.settings().trials(); trial++) {
      ComparisonConfig settings = run.settings();
      try (var cluster =
          new BenchCluster(program, members, settings.folder(), settings.quotaBytes())) {
        cpu.add(cluster.cpuSeconds());
        seconds.add(cluster.secondsToFirstWrite());
        rates.add(load(cluster, settings));
      }
    }
    run.add(
        new BenchCase(members, NAME),
        new ComparisonResults.Measurement()
            .with(BenchMetric.SECONDS, median(seconds))
            .with(BenchMetric.START_CPU, median(cpu)));
    for (int second = 0; second < SECONDS_OF_LOAD; second++) {
      int index = second;
      run.add(
          new BenchCase(members, loadOf(second + 1)),
          new ComparisonResults.Measurement()
              .with(
                  BenchMetric.RATE, median(rates.stream().map(each -> each.get(index)).toList())));
    }
  }

  private static List<Double> load(BenchCluster cluster, ComparisonConfig settings) {
    var rates = new ArrayList<Double>();
    try (var connections =
        new Connections(List.of(cluster.member(0).endpoint()), CLIENTS, cluster.security())) {
      var second = LoadPlan.during(CLIENTS, Duration.ofSeconds(1));
      RequestTemplate puts = RequestTemplate.put(settings.keys(), settings.valueSize());
      for (int i = 0; i < SECONDS_OF_LOAD; i++) {
        rates.add(Load.unary(connections, second, puts).run().ratePerSecond());
      }
    }
    return rates;
  }

  static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
