package io.kvorum.bench.compare;

import static io.kvorum.bench.results.BenchMetric.CPU;
import static io.kvorum.bench.results.BenchMetric.FAILED;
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
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Makes the plots and figures of the performance page and the README from the output of `bench
/// compare -w json`.
class PerformancePageTest {
  private static final Path ROOT = ProjectRoot.find();
  private static final Path RESULTS = ROOT.resolve("docs/use/performance");
  private static final String RESTART = "1,000,000 keys: (restart).*";
  private static final String UPDATES = "(kube-apiserver).*";
  private static final String FAILOVER = "(failover).*";
  private static final String RESTART_OF_ALL = "(restart of all).*";
  private static final String FAILURES = "failures-3.7";
  private static final String ETCD_36 = "etcd 3.6";
  private static final String ETCD_37 = "etcd 3.7";
  private static final String PAGE = "docs/use/performance.md";
  private static final String README = "README.md";

  private record Result(String label, Rounds etcd, Rounds kvorum) {
    RatioPlot.Row medians() {
      return new RatioPlot.Row(label, etcd.median(), kvorum.median());
    }

    /// The two figures and the winner, as cells of a Markdown table.
    String cells(BenchMetric metric, Function<Rounds, String> figure) {
      String better = medians().gain(metric) >= 1 ? "Kvorum" : "**etcd**";
      return String.join(" | ", figure.apply(etcd), figure.apply(kvorum), better);
    }
  }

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
    summary("Failover after the leader is killed, seconds", "compare", FAILOVER, SECONDS);
    summary("First start, seconds", "compare", "(fresh start).*, 3 members", SECONDS);
    summary("Restart of all members, seconds", "cost", RESTART_OF_ALL, SECONDS);
    summary("Rolling restart, in which Kvorum warms up, seconds", "compare", "(roll).*", SECONDS);
    summary("Idle CPU of a member, millicores", "cost", "an (idle).*", MILLICORES);
    summary("Idle memory of a member, MB", "cost", "an (idle).*", RESIDENT);
    summary("Restart with a million keys, seconds", "compare", RESTART, SECONDS);
    summary(
        "Restore of a million keys, seconds", "compare", "1,000,000 keys: (restore).*", SECONDS);
    summary("Memory after loading 10 GB, MB", "large", "large: (load).*", RESIDENT);
  }

  @Test
  void comparisonWithEtcd37_showsTheResults() throws IOException {
    String load = "kube-apiserver's load: ";
    spread(PAGE, load + "updates a second", "objects", UPDATES, RATE);
    spread(PAGE, load + "the 99th percentile of an update, ms", "objects", UPDATES, P99);
    spread(PAGE, load + "CPU time for an update, µs", "objects", UPDATES, CPU);
    spread(PAGE, load + "memory of all members, MB", "objects", UPDATES, RESIDENT);
    spread(PAGE, "a put of 256 bytes, µs", "objects", "(put c100).*", CPU);
    spread(PAGE, "a put of 100 kB, µs", "objects", "(put-100kB).*", CPU);
    spread(PAGE, "a transaction of 100 puts, µs", "objects", "(txn-of-100).*", CPU);
    list(PAGE, "to list 300 MB, ms");
    spread(PAGE, "seconds until writes resume", FAILURES, FAILOVER, SECONDS);
    spread(PAGE, "seconds until reads resume", FAILURES, RESTART_OF_ALL, SECONDS);
    spread(PAGE, "after that: calls a second", FAILURES, "(the first 4 s).*", RATE);
    spread(PAGE, "with a timeout of 200 ms", FAILURES, "(the first 4 s).*", FAILED);
  }

  @Test
  void readme_showsTheResults() throws IOException {
    spread(README, "once Kvorum's JVMs are warm", "objects", UPDATES, RATE);
    spread(README, "with a timeout of 1 s", FAILURES, FAILOVER, SECONDS);
    cells(README, "a client that lists all members (one run)", badSecondsOfAPartition());
    spread(README, "killed and started again", FAILURES, RESTART_OF_ALL, SECONDS);
    spread(README, "after kube-apiserver's load, in MB", "objects", UPDATES, RESIDENT);
    list(README, "in pages of 10,000 keys, in ms");

    double updates = results("objects", ETCD_36, UPDATES, RATE).getFirst().etcd().median();
    line(README, "than 3.7 here:", " it made %s updates a second.".formatted(RATE.format(updates)));
    Result idle = results("cost", ETCD_36, "an (idle).*", RESIDENT).getFirst();
    line(
        README,
        "needs much more memory:",
        " %s MB, where etcd 3.6 needs %s MB."
            .formatted(
                RESIDENT.format(idle.kvorum().median()), RESIDENT.format(idle.etcd().median())));
  }

  private static void plot(String name, String run, String cases, BenchMetric metric) {
    List<RatioPlot.Row> rows =
        results(run, ETCD_36, cases, metric).stream().map(Result::medians).toList();
    Golden.file(RESULTS.resolve(name + ".svg"), RatioPlot.svg(metric, rows));
  }

  /// A row with the medians against etcd 3.6.
  private static void summary(String label, String run, String cases, BenchMetric metric)
      throws IOException {
    Result result = results(run, ETCD_36, cases, metric).getFirst();
    cells(PAGE, "| " + label, result.cells(metric, rounds -> metric.format(rounds.median())));
  }

  /// A row with the medians and ranges against etcd 3.7.
  private static void spread(
      String page, String labelEnd, String run, String cases, BenchMetric metric)
      throws IOException {
    Result result = results(run, ETCD_37, cases, metric).getFirst();
    String format = metric == SECONDS ? "%.2f" : "%,.0f";
    cells(page, labelEnd, result.cells(metric, rounds -> rounds.text(format, 1)));
  }

  /// The CPU time of a list is too long for microseconds.
  private static void list(String page, String labelEnd) throws IOException {
    Result result = results("objects", ETCD_37, "(list).*", CPU).getFirst();
    cells(page, labelEnd, result.cells(CPU, rounds -> rounds.text("%,.0f", 1_000)));
  }

  /// Reads the output of `bench faults`, which is published as Markdown.
  private static String badSecondsOfAPartition() throws IOException {
    Matcher row =
        Pattern.compile(
                "(?s)## Against etcd 3.7.*?lists all members:.*?"
                    + "`partition` \\| leader \\| (\\d+) / (\\d+) ")
            .matcher(Files.readString(ROOT.resolve("docs/develop/faults.md")));
    assertThat(row.find()).as("faults.md has the partition against etcd 3.7").isTrue();
    var result =
        new Result(
            "partition",
            Rounds.single(Double.parseDouble(row.group(1))),
            Rounds.single(Double.parseDouble(row.group(2))));
    return result.cells(SECONDS, rounds -> Long.toString(Math.round(rounds.median())));
  }

  private static void cells(String page, String labelEnd, String cells) throws IOException {
    line(page, labelEnd + " |", " " + cells + " |");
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
  private static List<Result> results(String run, String etcd, String cases, BenchMetric metric) {
    JsonNode file = read(run);
    var results = new ArrayList<Result>();
    for (var result : file.required("cases").properties()) {
      var name = Pattern.compile(cases).matcher(result.getKey());
      JsonNode values = result.getValue().get(metric.text());
      if (name.matches() && values != null) {
        results.add(
            new Result(
                name.group(1),
                Rounds.of(values.required(position(file, etcd))),
                Rounds.of(values.required(position(file, "Kvorum")))));
      }
    }
    assertThat(results).as("%s in %s.json", cases, run).isNotEmpty();
    return results;
  }

  /// The position of the first system of a run whose version begins so.
  private static int position(JsonNode run, String version) {
    JsonNode versions = run.required("versions");
    return IntStream.range(0, versions.size())
        .filter(at -> versions.get(at).asText().startsWith(version))
        .findFirst()
        .orElseThrow(() -> new AssertionError(version + " is not among " + versions));
  }

  private static JsonNode read(String run) {
    try {
      return new ObjectMapper().readTree(RESULTS.resolve(run + ".json").toFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
