package io.kvorum.bench.compare;

import io.grpc.StatusRuntimeException;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.ProgressLine;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/// Runs each scenario on every system in turn, on new clusters. The order alternates between
/// rounds, so a drift in machine speed affects all systems alike. The first round always completes;
/// later rounds skip what exceeds the time budget. A scenario that fails is noted in the results,
/// and the others go on.
public final class ComparisonRun {

  private static final int WARM_UP_MEMBERS = 1;
  private static final long BEGUN = System.nanoTime();

  private final ComparisonConfig settings;
  private final ComparisonResults results;

  public ComparisonRun(ComparisonConfig settings) {
    this.settings = settings;
    this.results =
        new ComparisonResults(
            settings.contenders().stream().map(ComparisonResults.Contender::of).toList());
  }

  public ComparisonResults run() {
    results.systems().forEach(system -> say(system.toString()));
    if (!settings.settle().isZero()) {
      warmUpLoad();
    }
    List<BenchScenario> scenarios = scenarios();
    var longest = new HashMap<BenchScenario, Duration>();
    for (int round = 0; round < settings.rounds(); round++) {
      for (BenchScenario scenario : scenarios) {
        Duration begun = elapsed();
        Duration before = longest.getOrDefault(scenario, Duration.ZERO);
        if (round > 0 && begun.plus(before).compareTo(settings.within()) > 0) {
          say(
              "round %d of %d: %s, members: %d: skipped, it would not finish within %d minutes"
                  .formatted(
                      round + 1,
                      settings.rounds(),
                      scenario.name(),
                      scenario.members(),
                      settings.within().toMinutes()));
          continue;
        }
        for (int turn = 0; turn < settings.contenders().size(); turn++) {
          int last = settings.contenders().size() - 1;
          run(scenario, round, round % 2 == 0 ? turn : last - turn);
        }
        Duration took = elapsed().minus(begun);
        longest.merge(scenario, took, (one, other) -> one.compareTo(other) > 0 ? one : other);
      }
    }
    return results;
  }

  private static Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - BEGUN);
  }

  private void run(BenchScenario scenario, int round, int contender) {
    SystemUnderTest program = settings.contenders().get(contender);
    say(
        "round %d of %d: %s, members: %d: %s"
            .formatted(
                round + 1, settings.rounds(), program.name(), scenario.members(), scenario.name()));
    try {
      scenario.run(new BenchScenario.Run(program, contender, settings, results));
    } catch (IllegalStateException | StatusRuntimeException | UncheckedIOException e) {
      String failure =
          "%s, members: %d: %s: %s"
              .formatted(program.name(), scenario.members(), scenario.name(), e.getMessage());
      say("failed: " + failure);
      results.addFailure(failure);
    }
  }

  private List<BenchScenario> scenarios() {
    var scenarios = new ArrayList<BenchScenario>();
    if (settings.has(ComparisonConfig.Kind.START)) {
      settings.members().forEach(members -> scenarios.add(new StartScenario(members)));
    }
    boolean requests =
        Set.of(
                ComparisonConfig.Kind.PUT,
                ComparisonConfig.Kind.RANGE,
                ComparisonConfig.Kind.TXN,
                ComparisonConfig.Kind.MIXED,
                ComparisonConfig.Kind.LEASE,
                ComparisonConfig.Kind.WATCH)
            .stream()
            .anyMatch(settings::has);
    if (requests) {
      settings.members().forEach(members -> scenarios.add(new RequestScenario(members)));
    }
    if (settings.has(ComparisonConfig.Kind.LOADED)) {
      settings.loadedKeys().forEach(keys -> scenarios.add(new LargeStoreScenario(keys)));
    }
    if (settings.has(ComparisonConfig.Kind.CATCH_UP)) {
      scenarios.add(new CatchUpScenario(settings.loadedKeys().getFirst()));
    }
    if (settings.has(ComparisonConfig.Kind.FAILOVER)) {
      scenarios.add(new FailoverScenario());
    }
    if (settings.has(ComparisonConfig.Kind.RETURN)) {
      scenarios.add(new ReturnScenario());
    }
    if (settings.has(ComparisonConfig.Kind.MEMORY)) {
      settings.members().forEach(members -> scenarios.add(new MemoryScenario(members)));
    }
    return scenarios;
  }

  /// Runs a load and discards the result, so that JIT compilation of the load generator does not
  /// penalize the first system.
  private void warmUpLoad() {
    say("warming up the load generator");
    SystemUnderTest first = settings.contenders().getFirst();
    try (var cluster =
        new BenchCluster(first, WARM_UP_MEMBERS, settings.folder(), settings.quotaBytes())) {
      RequestScenario.fill(cluster, settings);
      RequestScenario.settle(cluster, settings);
      if (settings.has(ComparisonConfig.Kind.RETURN)) {
        var _ = ReturnScenario.measure(cluster, settings);
      }
    }
  }

  /// Prints a progress line with the elapsed seconds to standard error.
  public static void say(String line) {
    System.err.printf("%4d s  %s%n", elapsed().toSeconds(), line);
  }

  static ProgressLine progress(LongSupplier done, String what, long total) {
    return ProgressLine.show(ProgressLine.onTerminal(), done, what, LoadPlan.of(1, total));
  }
}
