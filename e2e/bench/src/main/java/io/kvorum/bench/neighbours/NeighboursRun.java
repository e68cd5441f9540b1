package io.kvorum.bench.neighbours;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.KeepAliveWorkload;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.bench.load.UnaryWorkload;
import io.kvorum.bench.load.WatchLoad;
import io.kvorum.bench.load.WatchLoadResult;
import io.kvorum.node.client.ClientEndpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// Measures the quiet tenant alone, and then beside each flood. A flood is a process of low
/// priority. It still takes CPU time from the member if cores are few.
public final class NeighboursRun {
  private static final List<String> PROBES = List.of("put", "get", "event", "resume", "renew");
  private static final LoadKeys KEY = new LoadKeys(8, 1, true);
  private static final int CLIENTS = 16;
  private static final int PROBES_PER_SECOND = 50;
  private static final double MAX_FACTOR = 3;
  private static final double FLOOR_MILLIS = 50;

  private final ClientEndpoint member;
  private final Connections quiet;
  private final Duration duration;
  private final WatchLoad watch;
  private final List<BenchWorkload> others;

  /// @param millis the p99 of each of [#PROBES]
  private record Row(List<Double> millis, List<String> errors) {}

  private NeighboursRun(ClientEndpoint member, Connections quiet, Duration duration) {
    this.member = member;
    this.quiet = quiet;
    this.duration = duration;
    watch = new WatchLoad(quiet, 1, 1, KEY);
    others =
        List.of(
            new UnaryWorkload(quiet, RequestTemplate.range(KEY, false)),
            new ResumedWatches(quiet, "00/resumed", 0),
            new KeepAliveWorkload(quiet, CLIENTS, 3_600));
  }

  /// Prints the table, and returns whether the rule has held.
  public static boolean run(BenchCluster cluster, List<Flood> floods, Duration duration)
      throws IOException {
    ClientEndpoint leader = cluster.endpoints().get(cluster.indexOfLeader());
    try (Connections anonymous = cluster.connectToLeader(1)) {
      Tenants.create(anonymous.channel(0));
    }
    try (Connections quiet = Tenants.connect(leader, Tenants.QUIET, 1)) {
      return new NeighboursRun(leader, quiet, duration).compare(floods);
    }
  }

  private boolean compare(List<Flood> floods) throws IOException {
    // The JVMs compile during the first probes, and finish during the second.
    var _ = probe(duration, 0);
    var _ = probe(duration.dividedBy(2), PROBES_PER_SECOND);
    Row alone = probe(duration, PROBES_PER_SECOND);
    System.out.println(
        "The quiet tenant's p99 in ms. The rule: at most three times that alone, or 50 ms.\n");
    print("flood", "requests/s", PROBES, "rule");
    boolean held = evaluate("none", "", alone, alone);
    for (Flood flood : floods) {
      held &= beside(flood, alone);
    }
    return held;
  }

  private boolean beside(Flood flood, Row alone) throws IOException {
    String name = flood.name().toLowerCase(Locale.ROOT);
    var builder =
        new ProcessBuilder(
                "nice",
                SystemUnderTest.projectRoot() + "/kvorum",
                "bench",
                "neighbours",
                "--flood-only=" + member.authority(),
                name)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    builder.environment().put("KVORUM_BUILD", "skip");
    Process process = builder.start();
    try (var lines = process.inputReader()) {
      if (lines.readLine() == null) {
        throw new IllegalStateException("the flood of " + name + " did not start");
      }
      var _ = probe(duration.dividedBy(2), PROBES_PER_SECOND);
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
      Row row = probe(duration, PROBES_PER_SECOND);
      process.getOutputStream().close();
      String rate = Objects.requireNonNullElse(lines.readLine(), "died");
      if (!rate.matches("[1-9][0-9]*")) {
        row.errors().add("the flood was not served");
      }
      return evaluate(name, rate, row, alone);
    } finally {
      process.destroyForcibly();
    }
  }

  private Row probe(Duration length, double rate) {
    var plan = new LoadPlan(CLIENTS, 0, length, rate);
    var running = others.stream().map(work -> new Load(quiet.loop(), plan, work).start()).toList();
    WatchLoadResult events = watch.run(quiet, plan, Long.BYTES);
    var results = new ArrayList<>(List.of(events.puts()));
    running.forEach(load -> results.add(load.orTimeout(1, TimeUnit.MINUTES).join()));
    var row = new Row(new ArrayList<>(), new ArrayList<>(events.faults().keySet()));
    for (LoadResult result : results) {
      row.millis().add(result.latencies().percentileMillis(0.99));
      row.errors().addAll(result.errors().keySet());
    }
    row.millis().add(PROBES.indexOf("event"), events.latencies().percentileMillis(0.99));
    return row;
  }

  private static boolean evaluate(String flood, String rate, Row row, Row alone) {
    var broken = new LinkedHashSet<>(row.errors());
    for (int i = 0; i < PROBES.size(); i++) {
      if (row.millis().get(i) > Math.max(FLOOR_MILLIS, MAX_FACTOR * alone.millis().get(i))) {
        broken.add(PROBES.get(i));
      }
    }
    print(
        flood,
        rate,
        row.millis().stream().map("%.1f"::formatted).toList(),
        broken.isEmpty() ? "holds" : "FAILS: " + String.join(", ", broken));
    return broken.isEmpty();
  }

  private static void print(String flood, String rate, List<String> cells, String verdict) {
    System.out.printf(
        "%-9s%11s%s  %s%n",
        flood, rate, cells.stream().map("%9s"::formatted).collect(Collectors.joining()), verdict);
  }
}
