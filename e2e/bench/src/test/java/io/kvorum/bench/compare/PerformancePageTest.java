package io.kvorum.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Makes the manual's plots from the output of `bench compare -w json`.
class PerformancePageTest {
  private static final Path RESULTS = ProjectRoot.find().resolve("docs/use/performance");

  @Test
  void plots_showTheResults() {
    plot("large-time", "large", "large: (.*), 1 member", BenchMetric.SECONDS);
    plot("large-writes", "large", "large: ((load|rounds).*), 1 member", BenchMetric.WRITTEN);
  }

  private static void plot(String name, String run, String cases, BenchMetric metric) {
    Golden.file(RESULTS.resolve(name + ".svg"), RatioPlot.svg(metric, rows(run, cases, metric)));
  }

  /// The cases of a run that match the expression. Its first group becomes their label.
  private static List<RatioPlot.Row> rows(String run, String cases, BenchMetric metric) {
    var rows = new ArrayList<RatioPlot.Row>();
    for (JsonNode result : read(run).required("cases")) {
      var what =
          new BenchCase(result.required("members").asInt(), result.required("case").asText());
      var name = Pattern.compile(cases).matcher(what.toString());
      JsonNode values = result.required("figures").get(metric.text());
      if (name.matches() && values != null) {
        rows.add(
            new RatioPlot.Row(
                name.group(1),
                values.requiredAt("/etcd/median").asDouble(),
                values.requiredAt("/kvorum/median").asDouble()));
      }
    }
    assertThat(rows).as("%s in %s.json", cases, run).isNotEmpty();
    return rows;
  }

  private static JsonNode read(String run) {
    try {
      return new ObjectMapper().readTree(RESULTS.resolve(run + ".json").toFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
