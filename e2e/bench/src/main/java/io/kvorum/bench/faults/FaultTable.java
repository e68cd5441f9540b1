package io.kvorum.bench.faults;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.kvorum.bench.results.Table;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/// The results as Markdown. Each cell has one figure for each system.
final class FaultTable {

  /// One fault on one member of one system.
  record Result(
      Fault fault, String role, Experience behindService, Experience listing, Experience direct) {}

  private static final List<ToIntFunction<Experience>> COLUMNS =
      List.of(
          seen -> seen.badSeconds().size(),
          seen -> seen.badSeconds().isEmpty() ? 0 : seen.badSeconds().lastKey() + 1,
          seen -> seen.failures().values().stream().mapToInt(Integer::intValue).sum(),
          seen -> seen.lostLock() ? 1 : 0,
          Experience::appliedTwice);

  private FaultTable() {}

  /// The results of a row must be in the order of the systems.
  static String text(List<String> systems, int seconds, List<Result> results) {
    return """
    Each fault lasts %d seconds. Each cell shows %s.

    A client behind the Service:

    %s
    A client that lists all members:

    %s
    A client that knows only the victim:

    %s\
    """
        .formatted(
            seconds,
            String.join(" / ", systems),
            table(results, Result::behindService),
            table(results, Result::listing),
            table(results, Result::direct));
  }

  private static String table(List<Result> results, Function<Result, Experience> client) {
    Function<Result, List<String>> label = each -> List.of("`" + each.fault() + "`", each.role());
    Table table =
        new Table()
            .left("fault", "on")
            .right("bad seconds", "last bad second", "failed calls", "locks lost", "applied twice");
    results.stream()
        .collect(groupingBy(label, LinkedHashMap::new, mapping(client, toList())))
        .forEach((labels, seen) -> {
          var row = new ArrayList<>(labels);
          COLUMNS.forEach(column -> row.add(cell(seen, column)));
          table.add(row);
        });
    return table.text();
  }

  private static String cell(List<Experience> seen, ToIntFunction<Experience> column) {
    return seen.stream().mapToInt(column).mapToObj(Integer::toString).collect(joining(" / "));
  }
}
