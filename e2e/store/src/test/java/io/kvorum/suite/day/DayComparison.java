package io.kvorum.suite.day;

import com.google.common.collect.TreeMultiset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Both products' days, with a row for each phase and library.
record DayComparison(Map<Phase, Day.Outcome> etcd, Map<Phase, Day.Outcome> kvorum) {

  /// Where Kvorum did more harm of a kind than etcd, or protected itself without a fault.
  List<String> violations() {
    var found = new ArrayList<String>();
    kvorum.forEach((phase, outcome) -> {
      for (String library : harmedLibraries(phase)) {
        for (Harm.Kind kind : Harm.Kind.values()) {
          List<String> ours = details(kvorum, phase, library, kind);
          if (ours.size() > details(etcd, phase, library, kind).size()) {
            found.add(
                "%s: %s: %s %s".formatted(phase.title, library, kind, TreeMultiset.create(ours)));
          }
        }
      }
      if (!phase.isFault && !outcome.protections().isEmpty()) {
        found.add(phase.title + ": " + outcome.protections());
      }
    });
    return found;
  }

  /// In Markdown. Each cell is `etcd / Kvorum`. A library that saw no harm has no row of its own.
  String table() {
    var table =
        new StringBuilder(
            "| phase | library | errors | lost sessions | ended watches | missed events |\n|---|---|--:|--:|--:|--:|\n");
    for (Phase phase : kvorum.keySet()) {
      List<String> harmed = harmedLibraries(phase);
      for (String library : harmed.isEmpty() ? List.of("all") : harmed) {
        table.append("| %s | %s |".formatted(phase.title, library));
        for (Harm.Kind kind : Harm.Kind.values()) {
          table.append(
              " %d / %d |"
                  .formatted(
                      details(etcd, phase, library, kind).size(),
                      details(kvorum, phase, library, kind).size()));
        }
        table.append('\n');
      }
    }
    return table.toString();
  }

  private List<String> harmedLibraries(Phase phase) {
    return Stream.concat(harms(etcd, phase), harms(kvorum, phase))
        .map(Harm::library)
        .distinct()
        .sorted()
        .toList();
  }

  private static List<String> details(
      Map<Phase, Day.Outcome> day, Phase phase, String library, Harm.Kind kind) {
    return harms(day, phase)
        .filter(harm -> harm.library().equals(library) && harm.kind() == kind)
        .map(Harm::detail)
        .toList();
  }

  private static Stream<Harm> harms(Map<Phase, Day.Outcome> day, Phase phase) {
    return Objects.requireNonNull(day.get(phase)).harms().stream();
  }
}
