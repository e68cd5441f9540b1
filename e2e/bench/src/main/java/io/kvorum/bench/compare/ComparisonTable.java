package io.kvorum.bench.compare;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/// Formats a comparison: medians over the rounds, ratios to the first system, and targets.
public final class ComparisonTable {

  private static final String UNMET = "UNMET";

  private final ComparisonResults results;
  private final StringBuilder text = new StringBuilder();
  private final List<String> unmet = new ArrayList<>();
  private int targets;

  private ComparisonTable(ComparisonResults results) {
    this.results = results;
  }

  public static String text(ComparisonResults results) {
    var table = new ComparisonTable(results);
    results.systems().forEach(system -> table.text.append(system).append('\n'));
    for (BenchCase what : results.cases()) {
      table.append(what);
    }
    table.text.append(table.summary());
    results.failures().forEach(failure -> table.text.append("\nFAILED  " + failure + "\n"));
    return table.text.toString();
  }

  private void append(BenchCase what) {
    text.append("%n%-48s".formatted(what));
    for (int i = 0; i < results.contenders().size(); i++) {
      text.append("%12s".formatted(results.contenders().get(i)));
      if (i > 0) {
        text.append("%9s  %-13s".formatted("ratio", "rounds"));
      }
    }
    text.append("  target\n");
    for (BenchMetric figure : results.figures(what)) {
      boolean news =
          IntStream.range(0, results.contenders().size())
              .anyMatch(i -> results.median(what, figure, i) != 0);
      if (figure != BenchMetric.FAILED || news) {
        append(what, figure);
      }
    }
  }

  private void append(BenchCase what, BenchMetric figure) {
    var line = new StringBuilder("  %-46s".formatted(figure.text()));
    var marks = new ArrayList<String>();
    for (int i = 0; i < results.contenders().size(); i++) {
      double median = results.median(what, figure, i);
      boolean measured = !results.rounds(what, figure, i).isEmpty();
      line.append("%12s".formatted(measured ? figure.format(median) : "-"));
      double base = results.base(what, figure);
      if (i > 0) {
        boolean comparable = base != 0 && measured;
        line.append(
            "%9s  %-13s"
                .formatted(
                    comparable ? times(median / base) : "-",
                    comparable ? ratiosOfRounds(what, figure, i) : ""));
      }
      Optional<PerformanceTarget> target = results.target(what, figure, i);
      if (target.isPresent()) {
        marks.add(judge(what, figure, target.get(), i, median, base));
      }
    }
    PerformanceTarget.of(what, figure)
        .ifPresent(t -> line.append("  %-8s %s".formatted(t, String.join(" ", marks))));
    text.append(line.toString().stripTrailing()).append('\n');
  }

  private String judge(
      BenchCase what,
      BenchMetric figure,
      PerformanceTarget target,
      int contender,
      double median,
      double base) {
    targets++;
    double ratio = base == 0 ? 0 : median / base;
    if (target.isMet(median, ratio)) {
      return "met";
    }
    String found = target.absolute() ? figure.format(median) + " s" : times(ratio);
    unmet.add(
        "%s: %s of %s is %s, wanted %s"
            .formatted(what, figure.text(), results.contenders().get(contender), found, target));
    return UNMET;
  }

  private String ratiosOfRounds(BenchCase what, BenchMetric figure, int contender) {
    DoubleSummaryStatistics ratios = roundRatios(what, figure, contender);
    return ratios.getCount() < 2
        ? ""
        : String.format(Locale.ROOT, "%.2f–%.2f", ratios.getMin(), ratios.getMax());
  }

  private DoubleSummaryStatistics roundRatios(BenchCase what, BenchMetric figure, int contender) {
    List<Double> first = results.rounds(what, figure, 0);
    List<Double> other = results.rounds(what, figure, contender);
    return IntStream.range(0, Math.min(first.size(), other.size()))
        .filter(round -> first.get(round) != 0)
        .mapToDouble(round -> other.get(round) / first.get(round))
        .summaryStatistics();
  }

  private static String times(double ratio) {
    return String.format(Locale.ROOT, "%.2f×", ratio);
  }

  private String summary() {
    if (targets == 0) {
      return "";
    }
    var lines =
        new StringBuilder("%n%d of %d targets met%n".formatted(targets - unmet.size(), targets));
    unmet.forEach(each -> lines.append("  %s  %s%n".formatted(UNMET, each)));
    return lines.toString();
  }

  public static ObjectNode json(ComparisonResults results) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ArrayNode systems = json.putArray("systems");
    for (ComparisonResults.Contender system : results.systems()) {
      systems
          .addObject()
          .put("name", system.name())
          .put("version", system.version())
          .put("tls", system.tls());
    }
    ArrayNode cases = json.putArray("cases");
    for (BenchCase what : results.cases()) {
      ObjectNode node = cases.addObject().put("members", what.members()).put("case", what.name());
      ObjectNode figures = node.putObject("figures");
      for (BenchMetric figure : results.figures(what)) {
        put(figures.putObject(figure.text()), results, what, figure);
      }
    }
    results.failures().forEach(json.putArray("failures")::add);
    return json;
  }

  private static void put(
      ObjectNode node, ComparisonResults results, BenchCase what, BenchMetric figure) {
    double base = results.base(what, figure);
    for (int i = 0; i < results.contenders().size(); i++) {
      ObjectNode system = node.putObject(results.contenders().get(i));
      if (results.rounds(what, figure, i).isEmpty()) {
        continue;
      }
      double median = results.median(what, figure, i);
      system.put("median", median);
      ArrayNode rounds = system.putArray("rounds");
      results.rounds(what, figure, i).forEach(rounds::add);
      if (i > 0 && base != 0) {
        system.put("ratio", median / base);
        results
            .target(what, figure, i)
            .ifPresent(target ->
                system
                    .put("target", target.toString())
                    .put("met", target.isMet(median, median / base)));
      }
    }
  }
}
