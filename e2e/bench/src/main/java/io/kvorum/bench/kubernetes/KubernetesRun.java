package io.kvorum.bench.kubernetes;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Progress;
import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.node.client.ClientEndpoint;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A run of `bench kubernetes`.
///
/// @param nodes the size of the only trial, or of a search's first
/// @param find whether to search for the largest size that passes
/// @param duration the length of each trial
/// @param confirmation the length of the trials that confirm a search
public record KubernetesRun(
    int nodes, boolean find, Duration warmUp, Duration duration, Duration confirmation) {

  public KubernetesRun {
    if (nodes < 1 || nodes > NodeSearch.MAX_NODES) {
      throw new IllegalArgumentException(
          "--nodes is %d; it must be between 1 and %d".formatted(nodes, NodeSearch.MAX_NODES));
    }
    if (!duration.isPositive() || !confirmation.isPositive() || warmUp.isNegative()) {
      throw new IllegalArgumentException(
          "--duration and --confirm must be more than 0, and --warm-up must not be negative");
    }
  }

  /// What the manual advises for a large kube-apiserver.
  private static final long MEMORY_BYTES = 4L << 30;

  /// Runs on a new cluster of each system in turn, with TLS.
  public KubernetesTable onSystems(List<SystemUnderTest> systems, int members, Path directory) {

    var all = new ArrayList<SystemTrials>();
    for (SystemUnderTest plain : systems) {
      SystemUnderTest system = plain.withTls();
      String description =
          "%s, %d member%s with TLS".formatted(system.version(), members, members == 1 ? "" : "s");
      Progress.say(system.name() + ": " + description);
      try (var cluster = new BenchCluster(system.sizedFor(MEMORY_BYTES), members, directory)) {
        all.add(
            new TrialSeries(
                    this, cluster.clientEndpoints(), cluster.security(), Optional.of(cluster))
                .run(system.name(), description));
      }
    }
    return table(all);
  }

  /// Runs on a store that is already there. It must be empty, because the load compacts its history
  /// and would look like real objects to a Kubernetes that uses it.
  public KubernetesTable onEndpoints(List<ClientEndpoint> endpoints, SecurityOptions security) {
    long keys = countKeys(endpoints, security);
    if (keys > 0) {
      throw new IllegalStateException(
          "the store at %s holds %d keys; this load needs an empty store"
              .formatted(endpoints.getFirst().authority(), keys));
    }
    var series = new TrialSeries(this, endpoints, security, Optional.empty());
    return table(
        List.of(
            series.run(
                "store", endpoints.stream().map(ClientEndpoint::authority).toList().toString())));
  }

  private static long countKeys(List<ClientEndpoint> endpoints, SecurityOptions security) {
    try (var connections = new Connections(endpoints, 1, security).open()) {
      return BenchCluster.countKeys(connections.channel(0));
    }
  }

  private KubernetesTable table(List<SystemTrials> systems) {
    return new KubernetesTable(this, systems, Runtime.getRuntime().availableProcessors());
  }
}
