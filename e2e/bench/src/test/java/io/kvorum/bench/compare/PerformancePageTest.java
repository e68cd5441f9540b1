package io.kvorum.bench.compare;

import static io.kvorum.bench.results.BenchMetric.CPU;
import static io.kvorum.bench.results.BenchMetric.MILLICORES;
import static io.kvorum.bench.results.BenchMetric.P99;
import static io.kvorum.bench.results.BenchMetric.RATE;
import static io.kvorum.bench.results.BenchMetric.RESIDENT;
import static io.kvorum.bench.results.BenchMetric.SECONDS;
import static io.kvorum.bench.results.BenchMetric.WRITTEN;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.bench.results.BenchMetric;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Makes the plots and figures of the performance page and the README from the output of `bench
/// compare -w json`.
class PerformancePageTest {
  private static final Path ROOT = ProjectRoot.find();
  private static final Path RESULTS = ROOT.resolve("docs/use/performance");
  private static final String RESTART = "1,000,000 keys: (restart).*";
  private static final String UPDATES = "(kube-apiserver).*";

  @Test
  void plots_showTheResults() {
    plot("objects", "objects", "(.*), 3 members", CPU);
    plot("rate-3", "cost", "(.* c\\d+), 3 members", RATE);
    plot("latency", "cost", "(.* c\\d+|watch.*), 3 members", P99);
    plot("cpu", "cost", "(.* c\\d+|watch.*), 3 members", CPU);
    plot("memory", "cost", "(put c.*|an idle member), 3 members", RESIDENT);
    plot("start", "compare", "(fresh start.*)", SECONDS);
    plot("first-puts", "compare", "(puts in second.*)", RATE);
    plot("recovery", "compare", "((failover|fourth|rolling|all clients).*), \\d members?", SECONDS);
    plot("million", "compare", "1,000,000 keys: (.*), 1 member", SECONDS);
    plot("large-time", "large", "large: (.*), 1 member", SECONDS);
    plot("large-writes", "large", "large: ((load|rounds).*), 1 member", WRITTEN);
  }

  @Test
  void summary_showsTheResults() throws IOException {
    summary("kube-apiserver's updates a second", "objects", UPDATES, RATE);
    summary("The 99th percentile of an update, ms", "objects", UPDATES, P99);
    summary("CPU time for an update, µs", "objects", UPDATES, CPU);
    summary("Puts a second, 100 clients", "cost", "(put c100), 3 members", RATE);
    summary("Reads a second, 1,000 clients", "cost", "(range-l c1000), 3 members", RATE);
    summary("Puts a second, one client", "cost", "(put c1), 3 members", RATE);
    summary("Failover, seconds", "compare", "(failover).*", SECONDS);
    summary("First start, seconds", "compare", "(fresh start).*, 3 members", SECONDS);
    summary("Idle CPU of a member, millicores", "cost", "an (idle).*", MILLICORES);
    summary("Idle memory of a member, MB", "cost", "an (idle).*", RESIDENT);
    summary("Restart with a million keys, seconds", "compare", RESTART, SECONDS);
    summary(
        "Restore of a million keys, seconds", "compare", "1,000,000 keys: (restore).*", SECONDS);
    summary("Memory after loading 10 GB, MB", "large", "large: (load).*", RESIDENT);
  }

  private static void plot(String name, String run, String cases, BenchMetric metric) {
    Golden.file(RESULTS.resolve(name + ".svg"), RatioPlot.svg(metric, rows(run, cases, metric)));
  }

  private static void summary(String label, String run, String cases, BenchMetric metric)
      throws IOException {
    RatioPlot.Row row = rows(run, cases, metric).getFirst();
    String better = row.gain(metric) >= 1 ? "Kvorum" : "**etcd**";
    String start = "| " + label + " |";
    String rest =
        " %s | %s | %s |".formatted(metric.format(row.etcd()), metric.format(row.kvorum()), better);
    line("docs/use/performance.md", start, rest);
    // The README repeats some of the rows.
    if (Files.readString(ROOT.resolve("README.md")).contains(start)) {
      line("README.md", start, rest);
    }
  }

  /// Compares or rewrites the rest of the line that has `start`.
  private static void line(String page, String start, String rest) throws IOException {
    Path file = ROOT.resolve(page);
    String text = Files.readString(file);
    assertThat(text).as(page).containsOnlyOnce(start);
    int from = text.indexOf(start) + start.length();
    Golden.file(file, text.substring(0, from) + rest + text.substring(text.indexOf('\n', from)));
  }

  /// The cases of a run that match the expression. Its first group becomes their label.
  private static List<RatioPlot.Row> rows(String run, String cases, BenchMetric metric) {
    var rows = new ArrayList<RatioPlot.Row>();
    for (var result : read(run).required("cases").properties()) {
      var name = Pattern.compile(cases).matcher(result.getKey());
      JsonNode values = result.getValue().get(metric.text());
      if (name.matches() && values != null) {
        rows.add(
            new RatioPlot.Row(
                name.group(1),
                values.requiredAt("/0/median").asDouble(),
                values.requiredAt("/1/median").asDouble()));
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
