package io.kvorum.bench.cli;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.faults.HealthyLoad;
import io.kvorum.bench.load.LoadPlan;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `bench healthy`.
@Command(
    name = "healthy",
    description =
        "Loads three healthy members. Fails if one counts as degraded, or the leader changes.")
public final class HealthyCommand implements Callable<Integer> {

  @Option(names = "--minutes", description = "Length of the load.")
  double minutes = 60;

  @Option(names = "--dir", description = "Directory for data and logs, from the project's root.")
  Path directory = Path.of("target/bench");

  @Override
  public Integer call() throws IOException {
    if (minutes <= 0) {
      throw new IllegalArgumentException("--minutes must be above 0");
    }
    Path base = SystemUnderTest.projectRoot().resolve(directory);
    try (var cluster = new BenchCluster(SystemUnderTest.parse("kvorum"), 3, base)) {
      try {
        new HealthyLoad(cluster).run(LoadPlan.seconds(minutes * 60));
      } finally {
        cluster.saveLogs(base.resolve("healthy"));
      }
    }
    System.out.println("No member took a step, and the leader stayed.");
    return 0;
  }
}
