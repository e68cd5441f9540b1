package io.kvorum.bench.kubernetes;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.ServerProcess;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Progress;
import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.node.client.ClientEndpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/// Runs a warm-up and then one trial, or a search, on one store.
final class TrialSeries {

  /// A store that is this far behind has failed the trial. Waiting longer only costs time.
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /// A confirmation is long, and ends at the first lag that fails it.
  private static final Duration LIMIT = Duration.ofNanos(KubernetesModel.LIMIT_NANOS);

  private static final int MAX_CONFIRMATIONS = 6;

  private final KubernetesRun settings;
  private final List<ClientEndpoint> endpoints;
  private final SecurityOptions security;
  private final Optional<BenchCluster> cluster;
  private final ObjectPopulation population = new ObjectPopulation();

  /// Prepares the trials of a store.
  ///
  /// @param cluster the store's members, if they run on this machine
  TrialSeries(
      KubernetesRun settings,
      List<ClientEndpoint> endpoints,
      SecurityOptions security,
      Optional<BenchCluster> cluster) {
    this.settings = settings;
    this.endpoints = endpoints;
    this.security = security;
    this.cluster = cluster;
  }

  SystemTrials run(String name, String description) {
    var trials = new ArrayList<SystemTrials.Trial>();
    try {
      warmUp();
      NodeSearch search = NodeSearch.START;
      OptionalInt next = OptionalInt.of(settings.nodes());
      while (next.isPresent()) {
        // A restart would take up most of a search's short trial.
        SystemTrials.Trial trial =
            measure(new TrialPlan(next.getAsInt(), settings.duration(), TIMEOUT, !settings.find()));
        trials.add(trial);
        Progress.say("  " + KubernetesTable.progress(trial));
        search = search.after(next.getAsInt(), trial.result().passed());
        next = settings.find() ? search.next() : OptionalInt.empty();
      }
      int nodes = settings.find() ? search.passed() : 0;
      for (int attempt = 0; nodes > 0 && attempt < MAX_CONFIRMATIONS; attempt++) {
        Progress.say(String.format(Locale.ROOT, "  confirming %,d nodes", nodes));
        trials.add(
            measure(new TrialPlan(nodes, settings.confirmation(), LIMIT, true)).confirming());
        Progress.say("  " + KubernetesTable.progress(trials.getLast()));
        nodes = trials.getLast().result().passed() ? 0 : NodeSearch.below(nodes);
      }
      return new SystemTrials(name, description, trials, Optional.empty());
    } catch (IllegalStateException e) {
      return new SystemTrials(
          name, description, trials, Optional.of(String.valueOf(e.getMessage())));
    }
  }

  /// Members run for days, so their compilers should not be measured, nor the generator's. Cold
  /// members may fall behind and end a trial early, so trials follow until the time is spent.
  private void warmUp() {
    Duration left = settings.warmUp();
    while (left.isPositive()) {
      SystemTrials.Trial trial =
          measure(
              new TrialPlan(
                  settings.nodes(),
                  Collections.min(List.of(left, settings.duration())),
                  TIMEOUT,
                  true));
      left = left.minusNanos((long) Math.ceil(trial.result().seconds() * 1e9));
      Progress.say("  warm-up, " + KubernetesTable.progress(trial));
      if (!trial.result().faults().isEmpty()) {
        throw new IllegalStateException("in the warm-up: " + trial.result().faults());
      }
    }
  }

  private SystemTrials.Trial measure(TrialPlan plan) {
    int nodes = plan.nodes();
    try (var connections =
        new Connections(endpoints, ApiServerClient.CONNECTIONS, security).open()) {
      if (nodes > population.nodeCount()) {
        Progress.say(String.format(Locale.ROOT, "  storing the objects of %,d nodes", nodes));
        population.add(nodes - population.nodeCount(), connections);
      }
      cluster.ifPresent(members -> members.awaitRest(Duration.ofMillis(500)));
      var trial = new KubernetesTrial(plan, connections, population);
      double applying = applySeconds().orElse(0);
      long begun = System.nanoTime();
      double servers = ofMembers(BenchCluster::cpuSeconds).orElse(0);
      double own = ServerProcess.ownCpuSeconds();
      TrialResult result = trial.run();
      double seconds = (System.nanoTime() - begun) / 1e9;
      return new SystemTrials.Trial(
          result,
          ofMembers(members -> (members.cpuSeconds() - servers) / seconds),
          ofMembers(BenchCluster::residentMegabytes),
          (ServerProcess.ownCpuSeconds() - own) / seconds,
          applySeconds().stream()
              .map(total -> (total - applying) * 1e6 / Math.max(1, result.writes().answered()))
              .findFirst(),
          false);
    }
  }

  /// The mean of the members that report it.
  private OptionalDouble applySeconds() {
    return cluster.stream()
        .flatMapToDouble(members ->
            IntStream.range(0, endpoints.size())
                .boxed()
                .flatMapToDouble(number ->
                    members.maybeMetric(number, "kvorum_apply_cpu_seconds_total").stream()))
        .average();
  }

  private OptionalDouble ofMembers(ToDoubleFunction<BenchCluster> figure) {
    return cluster.stream().mapToDouble(figure).findFirst();
  }
}
