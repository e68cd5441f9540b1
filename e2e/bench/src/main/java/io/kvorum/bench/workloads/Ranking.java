package io.kvorum.bench.workloads;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.bench.results.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The outcomes of all workloads. The first system is the reference for the others.
public final class Ranking {

  private static final int WORST_SHOWN = 10;
  private static final List<Integer> PERCENTILES = List.of(10, 50, 75, 90, 99, 100);

  /// A workload with the outcome of each system.
  record Row(Workload workload, List<Outcome> outcomes) {

    Verdict verdict(int system) {
      return new Verdict(workload, outcomes.getFirst(), outcomes.get(system));
    }

    /// Whether a high ratio may be noise. Another attempt must never hide a failure.
    boolean deservesAnotherAttempt() {
      List<Verdict> all = IntStream.range(0, outcomes.size()).mapToObj(this::verdict).toList();
      return all.stream().allMatch(Verdict::served)
          && all.stream().anyMatch(each -> each.kind() == Verdict.Kind.SLOW);
    }
  }

  private final List<String> systems;
  private final List<Row> rows = new ArrayList<>();

  Ranking(List<String> systems) {
    this.systems = systems;
  }

  /// Returns the number of rows.
  int add(Row row) {
    rows.add(row);
    return rows.size();
  }

  public boolean lastSystemServedAll() {
    return rows.stream().allMatch(row -> row.verdict(systems.size() - 1).served());
  }

  /// The report. `command` runs the workload whose name follows it.
  public String text(String command) {
    var text = new StringBuilder();
    long unserved =
        rows.stream().filter(row -> row.outcomes.getFirst().failure().isPresent()).count();
    text.append(
        "%d workloads, of which %s did not finish %d.%n"
            .formatted(rows.size(), systems.getFirst(), unserved));
    text.append(
        Stream.of(Cost.values())
            .map(cost -> "%s %d %s".formatted(Workload.word(cost), cost.floor, cost.unit))
            .collect(
                Collectors.joining(
                    ", ",
                    "Smaller figures count as these floors: ",
                    "; in clean " + Verdict.CLEAN_FLOORS + " times that.\n")));
    IntStream.range(1, systems.size()).forEach(system -> append(text, system, command));
    return text.toString();
  }

  private void append(StringBuilder text, int system, String command) {
    List<Verdict> verdicts = rows.stream().map(row -> row.verdict(system)).toList();
    String counts =
        Stream.of(Verdict.Kind.values())
            .map(kind ->
                verdicts.stream().filter(each -> each.kind() == kind).count()
                    + " "
                    + Workload.word(kind))
            .collect(Collectors.joining(", "));
    Table table = new Table().left("ratio to " + systems.getFirst());
    PERCENTILES.forEach(percent -> table.right("p" + percent));
    table.right("over " + Verdict.MAX_RATIO + "×");
    for (Cost cost : Cost.values()) {
      String word = Workload.word(cost);
      addDistribution(table, word + ", worst phase", verdicts, each -> each.worst(cost));
      addDistribution(table, word + ", all phases", verdicts, each -> each.total(cost));
    }
    text.append("%n%s: %s%n%n%s%n".formatted(systems.get(system), counts, table.text()));
    List<Outcome.Phase> phases =
        verdicts.stream().flatMap(each -> each.own().phases().stream()).toList();
    text.append(
        "Its %.0f s of CPU time leave out %.0f s of the JVM's compilers.%n"
            .formatted(
                phases.stream().mapToDouble(Outcome.Phase::cpuMillis).sum() / 1e3,
                phases.stream().mapToDouble(Outcome.Phase::compilerMillis).sum() / 1e3));
    text.append("%nThe worst of %s:%n".formatted(systems.get(system)));
    rows.stream()
        .sorted(Comparator.comparing(row -> row.verdict(system), Verdict.WORST_FIRST))
        .limit(WORST_SHOWN)
        .forEach(row ->
            text.append(
                "%n%s%n    again: %s %s%n".formatted(describe(row), command, row.workload.name())));
  }

  private static void addDistribution(
      Table table, String title, List<Verdict> verdicts, Function<Verdict, Verdict.Ratio> ratio) {
    double[] sorted =
        verdicts.stream()
            .filter(each -> each.compared().findAny().isPresent())
            .map(ratio)
            .mapToDouble(Verdict.Ratio::value)
            .sorted()
            .toArray();
    if (sorted.length == 0) {
      return;
    }
    var row = new ArrayList<>(List.of(title));
    for (int percent : PERCENTILES) {
      row.add(Table.number(sorted[Math.ceilDiv(percent * sorted.length, 100) - 1], 2));
    }
    row.add(Long.toString(Arrays.stream(sorted).filter(each -> each > Verdict.MAX_RATIO).count()));
    table.add(row);
  }

  String describe(Row row) {
    var text = new StringBuilder(row.workload.toString());
    row.outcomes
        .getFirst()
        .failure()
        .flatMap(failure -> failure.lines().findFirst())
        .ifPresent(line -> text.append("%n    %s failed: %s".formatted(systems.getFirst(), line)));
    for (int system = 1; system < systems.size(); system++) {
      text.append("%n    %s %s".formatted(systems.get(system), row.verdict(system)));
    }
    return text.toString();
  }

  ObjectNode json(Row row) {
    ObjectNode json =
        JsonNodeFactory.instance
            .objectNode()
            .put("name", row.workload.name())
            .put("workload", row.workload.toString());
    ArrayNode all = json.putArray("systems");
    for (int system = 0; system < systems.size(); system++) {
      Verdict verdict = row.verdict(system);
      ObjectNode node =
          all.addObject()
              .put("name", systems.get(system))
              .put("verdict", Workload.word(verdict.kind()));
      verdict.own().failure().ifPresent(failure -> node.put("failure", failure));
      for (Cost cost : Cost.values()) {
        node.put(Workload.word(cost) + "Ratio", verdict.worst(cost).value());
      }
      ArrayNode phases = node.putArray("phases");
      for (Outcome.Phase phase : verdict.own().phases()) {
        phases
            .addObject()
            .put("step", Workload.word(phase.step()))
            .put("cpuMillis", phase.cpuMillis())
            .put("compilerMillis", phase.compilerMillis())
            .put("wallMillis", phase.wallMillis())
            .put("diskMegabytes", phase.diskMegabytes());
      }
    }
    return json;
  }
}
