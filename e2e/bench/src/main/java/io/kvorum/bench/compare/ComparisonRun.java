package io.kvorum.bench.compare;

import io.grpc.StatusRuntimeException;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.compare.ComparisonOptions.Kind;
import io.kvorum.bench.load.ProgressLine;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/// Runs each scenario on every system in turn, on new clusters. The order alternates between
/// rounds, so a drift in machine speed affects all systems alike. A scenario that fails is noted in
/// the results, and the others go on.
public final class ComparisonRun {

  /// Cases that share a cluster.
  private record Scenario(String name, int members, Consumer<ComparisonTurn> cases) {}

  private final List<SystemUnderTest> systems;
  private final ComparisonOptions options;
  private final Path directory;
  private final List<Scenario> scenarios = new ArrayList<>();
  private final ComparisonResults results;

  public ComparisonRun(List<SystemUnderTest> systems, ComparisonOptions options, Path directory) {
    options.check();
    this.systems = systems.stream().map(each -> options.tls ? each.withTls() : each).toList();
    this.options = options;
    this.directory = directory;
    this.results =
        new ComparisonResults(this.systems.stream().map(ComparisonResults.Contender::of).toList());
    plan(Kind.START, options.members, RestartCases::start);
    if (!Collections.disjoint(options.cases, EnumSet.range(Kind.PUT, Kind.WATCH))) {
      options.members.forEach(
          size -> scenarios.add(new Scenario("requests", size, RequestCases::measureAll)));
    }
    plan(Kind.LOADED, List.of(1), RestartCases::loaded);
    plan(Kind.LARGE, List.of(1), LargeCases::life);
    plan(Kind.DISK, List.of(1), LargeCases::cloudDisk);
    plan(Kind.JOIN, List.of(3), RestartCases::join);
    plan(Kind.FAILOVER, List.of(3), FailoverCase::measure);
    plan(Kind.ROLL, List.of(3), RollCase::measure);
    plan(Kind.RETURN, List.of(1), RestartCases::returningClients);
    plan(Kind.IDLE, List.of(3), IdleCase::measure);
    plan(Kind.MEMORY, options.members, RequestCases::memory);
  }

  private void plan(Kind kind, List<Integer> sizes, Consumer<ComparisonTurn> cases) {
    if (options.cases.contains(kind)) {
      String name = kind.name().toLowerCase(Locale.ROOT);
      sizes.forEach(size -> scenarios.add(new Scenario(name, size, cases)));
    }
  }

  public ComparisonResults run() {
    results.systems().forEach(system -> ProgressLine.say(system.toString()));
    // These cases have no load, or one that lasts for minutes.
    if (options.settleSeconds > 0
        && !EnumSet.of(Kind.IDLE, Kind.LARGE, Kind.DISK).containsAll(options.cases)) {
      warmUpGenerator();
    }
    for (int round = 1; round <= options.rounds; round++) {
      ProgressLine.say("round %d of %d".formatted(round, options.rounds));
      for (Scenario scenario : scenarios) {
        for (int turn = 0; turn < systems.size(); turn++) {
          run(scenario, round % 2 == 1 ? turn : systems.size() - 1 - turn);
        }
      }
    }
    return results;
  }

  /// Otherwise the first system would pay for the compilation of the load generator.
  private void warmUpGenerator() {
    ProgressLine.say("warming up the load generator");
    var discarded = new ComparisonTurn(systems.getFirst(), 1, options, directory, (_, _) -> {});
    try (var cluster = discarded.start()) {
      RequestCases.settle(cluster, options);
    }
    if (options.cases.contains(Kind.RETURN)) {
      RestartCases.returningClients(discarded);
    }
  }

  private void run(Scenario scenario, int contender) {
    SystemUnderTest system = systems.get(contender);
    String title = "%s, members: %d: %s".formatted(system.name(), scenario.members, scenario.name);
    ProgressLine.say(title);
    try {
      scenario.cases.accept(
          new ComparisonTurn(
              system,
              scenario.members,
              options,
              directory,
              (what, figures) -> add(what, contender, figures)));
    } catch (IllegalStateException | StatusRuntimeException | UncheckedIOException e) {
      ProgressLine.say("failed: " + e.getMessage());
      results.addFailure(title + ": " + e.getMessage());
    }
  }

  private void add(BenchCase what, int contender, Map<BenchMetric, Double> figures) {
    results.add(what, contender, figures);
    BenchMetric first = Collections.min(figures.keySet());
    double value = figures.getOrDefault(first, 0.0);
    ProgressLine.say("  %s: %s %s".formatted(what.name(), first.format(value), first.text()));
  }
}
