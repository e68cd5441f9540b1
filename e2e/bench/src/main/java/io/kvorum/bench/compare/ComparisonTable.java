package io.kvorum.bench.compare;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.bench.compare.ComparisonResults.Cell;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/// Formats a comparison: medians over the rounds, and ratios to the first system.
public final class ComparisonTable {

  private final ComparisonResults results;
  private final StringBuilder text = new StringBuilder();

  private ComparisonTable(ComparisonResults results) {
    this.results = results;
  }

  public static String text(ComparisonResults results) {
    var table = new ComparisonTable(results);
    StringBuilder text = table.text;
    results.systems().forEach(system -> text.append(system).append('\n'));
    results.cases().forEach(table::append);
    results.failures().forEach(failure -> text.append("\nFAILED  " + failure + "\n"));
    return text.toString().replaceAll(" +\n", "\n");
  }

  private void append(BenchCase what) {
    text.append("%n%-48s".formatted(what));
    for (int i = 0; i < results.systems().size(); i++) {
      text.append("%12s".formatted(results.systems().get(i).name()));
      text.append(i == 0 ? "" : "%9s  %-13s".formatted("ratio", "rounds"));
    }
    text.append('\n');
    results.figures(what).forEach(figure -> append(what, figure));
  }

  private void append(BenchCase what, BenchMetric figure) {
    var line = new StringBuilder("  %-46s".formatted(figure.text()));
    boolean shown = figure != BenchMetric.FAILED;
    for (int i = 0; i < results.systems().size(); i++) {
      Optional<Cell> cell = results.cell(what, figure, i);
      shown |= cell.filter(each -> each.median() != 0).isPresent();
      line.append("%12s".formatted(cell.map(each -> figure.format(each.median())).orElse("-")));
      Optional<Double> ratio = cell.flatMap(Cell::ratio);
      if (ratio.isPresent()) {
        line.append(
            String.format(Locale.ROOT, "%8.2f×  %-13s", ratio.get(), spread(what, figure, i)));
      } else if (i > 0) {
        line.append("%9s  %-13s".formatted("-", ""));
      }
    }
    text.append(shown ? line + "\n" : "");
  }

  /// The lowest and the highest ratio of a round.
  private String spread(BenchCase what, BenchMetric figure, int contender) {
    List<Double> first = results.rounds(what, figure, 0);
    List<Double> other = results.rounds(what, figure, contender);
    DoubleSummaryStatistics ratios =
        IntStream.range(0, Math.min(first.size(), other.size()))
            .filter(round -> first.get(round) != 0)
            .mapToDouble(round -> other.get(round) / first.get(round))
            .summaryStatistics();
    return ratios.getCount() < 2
        ? ""
        : String.format(Locale.ROOT, "%.2f–%.2f", ratios.getMin(), ratios.getMax());
  }

  public static ObjectNode json(ComparisonResults results) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ArrayNode systems = json.putArray("systems");
    for (ComparisonResults.Contender system : results.systems()) {
      ObjectNode node = systems.addObject();
      node.put("name", system.name()).put("version", system.version()).put("tls", system.tls());
    }
    ArrayNode cases = json.putArray("cases");
    for (BenchCase what : results.cases()) {
      ObjectNode node = cases.addObject().put("members", what.members()).put("case", what.name());
      ObjectNode figures = node.putObject("figures");
      for (BenchMetric figure : results.figures(what)) {
        ObjectNode ofFigure = figures.putObject(figure.text());
        for (int i = 0; i < results.systems().size(); i++) {
          ObjectNode ofSystem = ofFigure.putObject(results.systems().get(i).name());
          results.cell(what, figure, i).ifPresent(cell -> put(ofSystem, cell));
        }
      }
    }
    results.failures().forEach(json.putArray("failures")::add);
    return json;
  }

  private static void put(ObjectNode node, Cell cell) {
    node.put("median", cell.median());
    cell.rounds().forEach(node.putArray("rounds")::add);
    cell.ratio().ifPresent(ratio -> node.put("ratio", ratio));
  }
}
