package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.ServerProcess;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.LoadResult;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/// The turn of one system at one cluster size.
///
/// @param results takes the figures of each case
record ComparisonTurn(
    SystemUnderTest system,
    int members,
    ComparisonOptions options,
    Path directory,
    BiConsumer<BenchCase, Map<BenchMetric, Double>> results) {

  BenchCluster start() {
    return new BenchCluster(system, members, directory);
  }

  void add(String name, Map<BenchMetric, Double> figures) {
    results.accept(new BenchCase(members, name), figures);
  }

  /// Runs a load and adds its figures.
  void measure(String name, BenchCluster cluster, Supplier<LoadResult> load) {
    double servers = cluster.cpuSeconds();
    double own = ServerProcess.ownCpuSeconds();
    LoadResult outcome = load.get();
    double thousands = Math.max(1, outcome.latencies().total()) / 1e3;
    add(
        name,
        Map.of(
            BenchMetric.RATE,
            outcome.ratePerSecond(),
            BenchMetric.P99,
            outcome.latencies().percentileMillis(0.99),
            BenchMetric.CPU,
            (cluster.cpuSeconds() - servers) / thousands,
            BenchMetric.LOAD_CPU,
            (ServerProcess.ownCpuSeconds() - own) / thousands,
            BenchMetric.RESIDENT,
            cluster.residentMegabytes(),
            BenchMetric.FAILED,
            (double) outcome.failed()));
  }

  static double median(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }
}
