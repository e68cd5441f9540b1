package io.kvorum.bench.cli;

import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.faults.Fault;
import io.kvorum.bench.faults.FaultComparison;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
      "Measures what a degraded member costs a client behind a Service.",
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

  @Option(names = "--go-client", description = "The client, from the project's root.")
  Path goClient = Path.of("target/tools/bin/goclient");

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    LoadOptions.checkPositive("--seconds", seconds);
    LoadOptions.checkPositive("--side-by-side", sideBySide);
    Path client = SystemUnderTest.projectRoot().resolve(goClient);
    if (!Files.isExecutable(client)) {
      throw new IllegalStateException(
          client + " is missing; ./kvorum test --integration builds it");
    }
    var comparison = new FaultComparison(systems.parse(), client, seconds, systems.dataDirectory());
    System.out.print(comparison.run(faults, sideBySide));
    return 0;
  }
}
