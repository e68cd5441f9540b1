package io.kvorum.bench.cli;

import io.kvorum.bench.kubernetes.KubernetesRun;
import io.kvorum.bench.kubernetes.KubernetesTable;
import io.kvorum.bench.load.LoadEndpoint;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.SecurityOptions;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `bench kubernetes`.
@Command(
    name = "kubernetes",
    description = {
      "Puts the load of a Kubernetes cluster on Kvorum and etcd.",
      "",
      "Three API servers renew Leases, update Nodes, replace Pods, record events, watch, list"
          + " and compact. Each system gets a new cluster of three members with TLS. A trial"
          + " passes if 99 of 100 writes take less than a second and no watch lags more.",
      "",
      "  bench kubernetes --nodes 5000",
      "  bench kubernetes --find          several minutes for each system"
    })
public final class KubernetesCommand implements Callable<Integer> {

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "Number of Kubernetes nodes. With --find, where the search starts.")
  int nodes = 4_000;

  @Option(names = "--find", description = "Search for the largest number of nodes that passes.")
  boolean find;

  @Option(
      names = "--duration",
      paramLabel = "SECONDS",
      description = "Length of each trial. One under 600 s has a compaction halfway.")
  double durationSeconds = 20;

  @Option(names = "--warm-up", paramLabel = "SECONDS", description = "Load before the first trial.")
  double warmUpSeconds = 120;

  @Mixin SystemsOptions systems = new SystemsOptions();

  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "HOST:PORT",
      showDefaultValue = Visibility.NEVER,
      description = "Members of an empty store to use instead of --systems. The keys stay there.")
  List<String> endpoints = List.of();

  @Mixin SecurityOptions security = new SecurityOptions();

  @Mixin WriteOutOption output = new WriteOutOption();

  @Override
  public Integer call() {
    var run =
        new KubernetesRun(
            nodes, find, LoadPlan.seconds(warmUpSeconds), LoadPlan.seconds(durationSeconds));
    KubernetesTable table =
        endpoints.isEmpty()
            ? run.onSystems(systems.parse(), systems.dataFolder())
            : run.onEndpoints(endpoints.stream().map(LoadEndpoint::parse).toList(), security);
    output.print(table::text, table::json);
    return table.isSound() ? 0 : 1;
  }
}
