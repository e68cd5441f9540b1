package io.kvorum.bench.cli;

import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.operator.Engine;
import io.kvorum.bench.operator.OperatorComparison;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `bench operator`.
@Command(
    name = "operator",
    description = {
      "Measures how long the operator takes to form, scale, repair and restart a cluster.",
      "",
      "It starts local Kubernetes clusters of its own. docs/develop/operator-speed.md has the method."
    })
public final class OperatorCommand implements Callable<Integer> {

  @Option(
      names = "--engines",
      split = ",",
      paramLabel = "ENGINE",
      defaultValue = "etcd,kvorum",
      description = "etcd or kvorum. The first is the baseline.")
  List<Engine> engines = List.of();

  @Option(
      names = "--rates",
      split = ",",
      paramLabel = "RATE",
      defaultValue = "0,1000",
      description = "Updates a second. With 0 the cluster has no clients.")
  List<Integer> rates = List.of();

  @Option(names = "--rounds", description = "Trials of each engine at each rate.")
  int rounds = 3;

  @Option(names = "--rest", paramLabel = "SECONDS", description = "Pause between two changes.")
  double restSeconds = 10;

  @Mixin DirectoryOption directory = new DirectoryOption();

  @Mixin WriteOutOption output = new WriteOutOption();

  @Override
  public Integer call() {
    LoadOptions.checkPositive("--rounds", rounds);
    if (restSeconds < 0 || rates.stream().anyMatch(rate -> rate < 0)) {
      throw new IllegalArgumentException("--rates and --rest must not be negative");
    }
    return output.print(
        new OperatorComparison(engines, rates, LoadPlan.seconds(restSeconds), directory.path())
            .run(rounds));
  }
}
