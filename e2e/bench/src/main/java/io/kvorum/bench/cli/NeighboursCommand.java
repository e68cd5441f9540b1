package io.kvorum.bench.cli;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.neighbours.Flood;
import io.kvorum.bench.neighbours.NeighboursRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `bench neighbours`.
@Command(
    name = "neighbours",
    description = "Measures a quiet tenant beside another's floods over 200 connections.")
public final class NeighboursCommand implements Callable<Integer> {
  /// The quota is small, so that large writes are soon paced.
  private static final List<String> FLAGS =
      List.of(
          "--quota-backend-bytes=" + (256 << 20),
          "--auto-compaction-mode=pressure",
          "--auto-compaction-retention=5m");

  @Parameters(paramLabel = "FLOOD", description = "Run only these.")
  List<Flood> floods = List.of(Flood.values());

  @Option(names = "--system", description = "kvorum, or NAME=CHECKOUT.")
  String system = "kvorum";

  @Option(names = "--members", description = "Cluster size. Both tenants use the leader.")
  int members = 1;

  @Option(names = "--duration", paramLabel = "SECONDS", description = "Time for each row.")
  double seconds = 8;

  @Option(names = "--flood-only", hidden = true)
  @Nullable String flooded;

  @Override
  public Integer call() throws IOException {
    if (flooded != null) {
      floods.getFirst().run(Connections.endpoint(flooded));
      return 0;
    }
    LoadOptions.checkPositive("--members", members);
    var command = new ArrayList<>(SystemUnderTest.parse(system).command());
    command.addAll(FLAGS);
    try (var cluster =
        new BenchCluster(
            new SystemUnderTest("neighbours", command, false),
            members,
            new SystemsOptions().dataDirectory())) {
      return NeighboursRun.run(cluster, floods, LoadPlan.seconds(seconds)) ? 0 : 1;
    }
  }
}
