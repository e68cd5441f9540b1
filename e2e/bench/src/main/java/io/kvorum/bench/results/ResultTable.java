package io.kvorum.bench.results;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The figures of all cases, systems and rounds. It shows the median of the rounds, half their
/// range, and the ratio to the first system.
public final class ResultTable {
  private final List<String> systems;
  private final List<String> versions;
  private final List<String> failures = new ArrayList<>();

  /// For each case and metric, the rounds of each system.
  private final Map<String, Map<BenchMetric, List<List<Double>>>> cases = new LinkedHashMap<>();

  public ResultTable(List<String> systems, List<String> versions) {
    this.systems = systems;
    this.versions = versions;
  }

  public void add(String name, int system, Map<BenchMetric, Double> figures) {
    var all = cases.computeIfAbsent(name, _ -> new EnumMap<>(BenchMetric.class));
    figures.forEach((metric, value) ->
        all.computeIfAbsent(
                metric, _ -> systems.stream().<List<Double>>map(_ -> new ArrayList<>()).toList())
            .get(system)
            .add(value));
  }

  public void addFailure(String description) {
    failures.add(description);
  }

  public boolean hasFailures() {
    return !failures.isEmpty();
  }

  public String text() {
    var text = new StringBuilder();
    for (int i = 0; i < systems.size(); i++) {
      text.append("%s is %s%n".formatted(systems.get(i), versions.get(i)));
    }
    cases.forEach((name, figures) -> text.append("\n" + name + "\n" + table(figures)));
    failures.forEach(failure -> text.append("\nFAILED  " + failure + "\n"));
    return text.toString();
  }

  /// A row of zeros is left out.
  private String table(Map<BenchMetric, List<List<Double>>> figures) {
    Table table = new Table().left("").right(systems.getFirst(), "spread");
    systems.stream().skip(1).forEach(system -> table.right(system, "spread", "ratio"));
    figures.forEach((metric, rounds) -> {
      if (rounds.stream().flatMap(List::stream).anyMatch(value -> value != 0)) {
        table.add(row(metric, rounds));
      }
    });
    return table.text();
  }

  private static List<String> row(BenchMetric metric, List<List<Double>> rounds) {
    var row = new ArrayList<>(List.of(metric.text()));
    for (int i = 0; i < rounds.size(); i++) {
      List<Double> own = rounds.get(i);
      row.add(own.isEmpty() ? "-" : metric.format(median(own)));
      row.add(spread(metric, own));
      if (i > 0) {
        row.add(Table.number(median(own) / median(rounds.getFirst()), 2));
      }
    }
    return row;
  }

  private static String spread(BenchMetric metric, List<Double> rounds) {
    if (rounds.size() < 2) {
      return "";
    }
    double half = (Collections.max(rounds) - Collections.min(rounds)) / 2;
    return "±"
        + (median(rounds) == 0
            ? metric.format(half)
            : Math.round(100 * half / median(rounds)) + "%");
  }

  private static double median(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    return sorted.isEmpty()
        ? Double.NaN
        : (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
  }

  /// Each figure is an array, in the order of the systems.
  public ObjectNode json() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    systems.forEach(json.putArray("systems")::add);
    versions.forEach(json.putArray("versions")::add);
    ObjectNode all = json.putObject("cases");
    cases.forEach((name, figures) ->
        figures.forEach((metric, ofSystems) -> {
          ArrayNode cells = all.withObjectProperty(name).putArray(metric.text());
          for (List<Double> rounds : ofSystems) {
            rounds.forEach(cells.addObject().put("median", median(rounds)).putArray("rounds")::add);
          }
        }));
    failures.forEach(json.putArray("failures")::add);
    return json;
  }
}
