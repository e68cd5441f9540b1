package io.kvorum.bench.kubernetes;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.bench.results.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Formats the trials of all systems, and says what ended each search.
public final class KubernetesTable {

  /// The wanted ratio of the largest number of nodes to that of the first system.
  private static final double TARGET_RATIO = 5;

  /// A thread or a machine that is busier than this has no time to spare.
  private static final double SATURATED_SHARE = 0.85;

  /// A generator that stalls for half of the limit may have caused the misses.
  private static final double LONG_STALL_MILLIS = KubernetesModel.LIMIT_NANOS / 2e6;

  private final KubernetesRun settings;
  private final List<SystemTrials> systems;
  private final int cores;

  KubernetesTable(KubernetesRun settings, List<SystemTrials> systems, int cores) {
    this.settings = settings;
    this.systems = systems;
    this.cores = cores;
  }

  /// Whether every trial ran and no watch broke a promise, however slow the stores were.
  public boolean isSound() {
    return systems.stream()
        .allMatch(system ->
            system.error().isEmpty()
                && system.trials().stream().allMatch(trial -> trial.result().faults().isEmpty()));
  }

  public String text() {
    double seconds = settings.duration().toNanos() / 1e9;
    var text = new StringBuilder(String.format(Locale.ROOT, "Each trial lasts %.0f s.", seconds));
    if (seconds < 2 * KubernetesModel.COMPACTION_SECONDS) {
      text.append(" It has one compaction halfway, not one every five minutes.");
    }
    text.append('\n');
    for (SystemTrials system : systems) {
      Table table =
          new Table()
              .right("nodes", "writes/s", "p50 ms", "p99 ms", "missed", "lag ms")
              .right("server cores", "rss MB", "load cores")
              .left("verdict");
      system.trials().forEach(trial -> table.add(row(trial)));
      text.append("\n%s: %s\n%s\n".formatted(system.name(), system.description(), table.text()));
      conclusions(system).forEach(line -> text.append("  ").append(line).append('\n'));
    }
    return text.toString();
  }

  private static List<String> row(SystemTrials.Trial trial) {
    TrialResult result = trial.result();
    TrialResult.Writes writes = result.writes();
    return List.of(
        Table.number(result.nodes(), 0),
        Table.number(writes.answered() / result.seconds(), 0),
        Table.number(writes.p50Millis(), 1),
        Table.number(writes.p99Millis(), 1),
        Table.number(100 * writes.missedShare(), 2) + "%",
        Table.number(result.worstLagMillis(), 0),
        Table.number(trial.serverCores().orElse(Double.NaN), 2),
        Table.number(trial.residentMegabytes().orElse(Double.NaN), 0),
        Table.number(trial.generatorCores(), 2),
        result.passed()
            ? (trial.confirms() ? "confirmed" : "passed")
            : ("FAILED " + String.join("; ", result.faults())).strip());
  }

  static String progress(SystemTrials.Trial trial) {
    TrialResult result = trial.result();
    return String.format(
        Locale.ROOT,
        "%,d nodes: p99 %,.0f ms, lag %,.0f ms: %s",
        result.nodes(),
        result.writes().p99Millis(),
        result.worstLagMillis(),
        result.passed() ? "passed" : String.join("; ", result.shortfalls()));
  }

  private List<String> conclusions(SystemTrials system) {
    var lines = new ArrayList<String>();
    if (settings.find()) {
      lines.add(
          String.format(
              Locale.ROOT,
              "Largest that was confirmed: %,d nodes%s",
              system.largestPassed(),
              ratio(system)));
    }
    system.trials().stream()
        .filter(trial -> trial.result().restartSeconds() > 0)
        .forEach(trial -> lines.addAll(details(trial)));
    lines.addAll(limits(system));
    return lines;
  }

  private static List<String> details(SystemTrials.Trial trial) {
    TrialResult result = trial.result();
    TrialResult.Writes writes = result.writes();
    var lines = new ArrayList<String>();
    lines.add(
        String.format(
            Locale.ROOT,
            "At %,d nodes, the usual p99 was %,.1f ms. An API server restarted in %.1f s, with a p99 of %,.1f ms.",
            result.nodes(),
            writes.usualP99Millis(),
            result.restartSeconds(),
            writes.restartingP99Millis()));
    if (result.compactions() > 1) {
      lines.add(
          String.format(
              Locale.ROOT,
              "In the minute after a compaction, p99 was %,.1f ms: %.2f× the usual.",
              writes.compactingP99Millis(),
              writes.compactingP99Millis() / writes.usualP99Millis()));
    }
    trial
        .applyMicros()
        .ifPresent(micros ->
            lines.add(
                String.format(
                    Locale.ROOT, "Applying took %.1f µs of CPU time for each write.", micros)));
    return lines;
  }

  private String ratio(SystemTrials system) {
    SystemTrials first = systems.getFirst();
    if (system.equals(first) || first.largestPassed() == 0) {
      return "";
    }
    double ratio = (double) system.largestPassed() / first.largestPassed();
    return String.format(
        Locale.ROOT,
        ", %.2f× those of %s; target ≥ %.2f× %s",
        ratio,
        first.name(),
        TARGET_RATIO,
        ratio >= TARGET_RATIO ? "met" : "UNMET");
  }

  /// What kept the system from serving more nodes.
  private List<String> limits(SystemTrials system) {
    var lines = new ArrayList<String>();
    system.smallestFailed().ifPresent(trial -> lines.addAll(causes(trial)));
    system.error().ifPresent(error -> lines.add("Stopped: " + error));
    if (settings.find() && lines.isEmpty()) {
      lines.add("The search does not go higher.");
    }
    return lines;
  }

  private List<String> causes(SystemTrials.Trial trial) {
    TrialResult result = trial.result();
    var lines = new ArrayList<String>();
    lines.add(
        String.format(
            Locale.ROOT,
            "At %,d nodes: %s",
            result.nodes(),
            String.join("; ", result.shortfalls())));
    TrialResult.Generator generator = result.generator();
    if (generator.busyShare() > SATURATED_SHARE) {
      lines.add(
          String.format(
              Locale.ROOT,
              "The generator was the limit: its thread was %.0f%% busy.",
              100 * generator.busyShare()));
    } else if (generator.longestStallMillis() > LONG_STALL_MILLIS) {
      lines.add(
          String.format(
              Locale.ROOT,
              "The generator may have been the limit: it stalled for %,.0f ms.",
              generator.longestStallMillis()));
    }
    double used = trial.serverCores().orElse(0) + trial.generatorCores();
    if (used > SATURATED_SHARE * cores) {
      lines.add(
          String.format(
              Locale.ROOT,
              "The machine's %d cores were used up. The generator had %.0f%% of that time.",
              cores,
              100 * trial.generatorCores() / used));
    }
    return lines;
  }

  public ObjectNode json() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ArrayNode all = json.putArray("systems");
    for (SystemTrials system : systems) {
      ObjectNode node =
          all.addObject()
              .put("name", system.name())
              .put("description", system.description())
              .put("largestConfirmed", system.largestPassed());
      limits(system).forEach(node.putArray("limits")::add);
      ArrayNode trials = node.putArray("trials");
      system.trials().forEach(trial -> put(trials.addObject(), trial));
    }
    return json;
  }

  private static void put(ObjectNode node, SystemTrials.Trial trial) {
    TrialResult result = trial.result();
    node.put("nodes", result.nodes())
        .put("passed", result.passed())
        .put("seconds", result.seconds())
        .put("writesDue", result.writes().due())
        .put("writesAnswered", result.writes().answered())
        .put("writesMissed", result.writes().missed())
        .put("p50Millis", result.writes().p50Millis())
        .put("p99Millis", result.writes().p99Millis())
        .put("usualP99Millis", result.writes().usualP99Millis())
        .put("compactingP99Millis", result.writes().compactingP99Millis())
        .put("restartingP99Millis", result.writes().restartingP99Millis())
        .put("restartSeconds", result.restartSeconds())
        .put("worstLagMillis", result.worstLagMillis())
        .put("compactions", result.compactions())
        .put("generatorCores", trial.generatorCores());
    trial.serverCores().ifPresent(value -> node.put("serverCores", value));
    trial.residentMegabytes().ifPresent(value -> node.put("residentMegabytes", value));
    trial.applyMicros().ifPresent(value -> node.put("applyMicros", value));
    node.put("confirms", trial.confirms());
    result.writes().p99ByPeriod().forEach(node.putArray("p99MillisEvery10Seconds")::add);
    result.shortfalls().forEach(node.putArray("shortfalls")::add);
  }
}
