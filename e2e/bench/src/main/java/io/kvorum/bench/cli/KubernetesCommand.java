package io.kvorum.bench.cli;

import io.kvorum.bench.kubernetes.KubernetesRun;
import io.kvorum.bench.kubernetes.KubernetesTable;
import io.kvorum.bench.load.Connections;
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
          + " and compact. One restarts, and old events expire. Each system gets a new cluster with TLS. A trial"
          + " passes if 99 of 100 writes take less than a second and no watch lags more.",
      "",
      "  bench kubernetes --nodes 5000",
      "  bench kubernetes --find          half an hour for each system and size"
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

  @Option(
      names = "--confirm",
      paramLabel = "SECONDS",
      description =
          "Length of the trial that confirms a search. One over 600 s has two real compactions.")
  double confirmSeconds = 690;

  @Option(
      names = "--members",
      split = ",",
      paramLabel = "N",
      description =
          "Cluster sizes. One member alone shows what each could do on a machine of its own.")
  List<Integer> members = List.of(3, 1);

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
            nodes,
            find,
            LoadPlan.seconds(warmUpSeconds),
            LoadPlan.seconds(durationSeconds),
            LoadPlan.seconds(confirmSeconds));
    if (members.stream().anyMatch(size -> size < 1)) {
      throw new IllegalArgumentException("--members needs 1 or more");
    }
    boolean isSound = true;
    for (int size : endpoints.isEmpty() ? members : members.subList(0, 1)) {
      KubernetesTable table =
          endpoints.isEmpty()
              ? run.onSystems(systems.parse(), size, systems.dataDirectory())
              : run.onEndpoints(endpoints.stream().map(Connections::endpoint).toList(), security);
      output.print(table::text, table::json);
      isSound &= table.isSound();
    }
    return isSound ? 0 : 1;
  }
}
