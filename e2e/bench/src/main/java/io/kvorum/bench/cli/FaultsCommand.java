package io.kvorum.bench.cli;

import io.kvorum.bench.faults.Fault;
import io.kvorum.bench.faults.FaultComparison;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `bench faults`.
@Command(
    name = "faults",
    description = {
      "Measures what a degraded member costs its clients, with and without a Service.",
      "",
      "It needs root, ip, nft and strace. docs/develop/faults.md has the method."
    })
public final class FaultsCommand implements Callable<Integer> {

  @Mixin SystemsOptions systems = new SystemsOptions();

  @Parameters(paramLabel = "FAULT", description = "Run only these.")
  List<Fault> faults = List.of(Fault.values());

  @Option(names = "--seconds", description = "Length of each fault.")
  int seconds = 40;

  @Option(names = "--side-by-side", paramLabel = "N", description = "Faults that run at once.")
  int sideBySide = 2;

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    LoadOptions.checkPositive("--seconds", seconds);
    LoadOptions.checkPositive("--side-by-side", sideBySide);

    var comparison = new FaultComparison(systems.parse(), seconds, systems.dataDirectory());
    System.out.print(comparison.run(faults, sideBySide));
    return 0;
  }
}
