package io.kvorum.bench.operator;

import io.kvorum.bench.load.Progress;
import io.kvorum.bench.results.BenchMetric;
import io.kvorum.bench.results.ResultTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Gives each engine a trial at each rate, in rounds. The order of the engines alternates. Each
/// trial has a new Kubernetes, so that no engine gets an operator that another has warmed.
///
/// @param rates updates a second; 0 for a cluster without clients
/// @param directory keeps the logs of each trial
public record OperatorComparison(
    List<Engine> engines, List<Integer> rates, Duration rest, Path directory) {

  public ResultTable run(int rounds) {
    var results =
        new ResultTable(
            engines.stream().map(Engine::text).toList(),
            engines.stream().map(Engine::version).toList());
    List<Integer> order = IntStream.range(0, engines.size()).boxed().toList();
    for (int rate : rates) {
      for (int round = 1; round <= rounds; round++) {
        for (int number : round % 2 == 1 ? order : order.reversed()) {
          Engine engine = engines.get(number);
          String name = "operator-%s-rate-%d-round-%d".formatted(engine.text(), rate, round);
          Progress.say(name);
          try {
            add(results, number, rate, runTrial(engine, rate, directory.resolve(name)));
          } catch (IOException | RuntimeException | AssertionError e) {
            results.addFailure(name + ": " + e.getMessage());
          }
        }
      }
    }
    return results;
  }

  private Map<Change, Map<BenchMetric, Double>> runTrial(Engine engine, int rate, Path own)
      throws IOException {
    try (var kubernetes = new LocalKubernetes(own)) {
      kubernetes.awaitOperator();
      var trial = new Trial(kubernetes, engine, rest);
      return rate == 0 ? trial.runIdle() : trial.runUnderLoad(rate);
    }
  }

  private static void add(
      ResultTable results, int engine, int rate, Map<Change, Map<BenchMetric, Double>> trial) {
    String load = rate == 0 ? "idle" : rate + " updates a second";
    trial.forEach((change, figures) -> results.add(load + ": " + change.text(), engine, figures));
    double sum =
        trial.values().stream()
            .mapToDouble(figures -> figures.getOrDefault(BenchMetric.SECONDS, 0.0))
            .sum();
    results.add(load + ": together", engine, Map.of(BenchMetric.SECONDS, sum));
  }
}
