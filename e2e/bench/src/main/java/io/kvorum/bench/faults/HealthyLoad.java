package io.kvorum.bench.faults;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.KeepAliveWorkload;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.bench.load.WatchLoad;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// A mixed load at full speed, spread evenly over three members. It must not look like a fault.
public record HealthyLoad(BenchCluster cluster) {

  private static final String STEPS = "kvorum_health_escalations_total";
  private static final String LEADER_CHANGES = "etcd_server_leader_changes_seen_total";

  /// After each round the history is compacted, and the metrics are checked.
  private static final Duration ROUND = Duration.ofSeconds(30);

  private static final int CONNECTIONS = 30;
  private static final int VALUE_BYTES = 256;

  // Keys of different lengths never collide.
  private static final LoadKeys KEYS = new LoadKeys(32, 10_000, true);
  private static final LoadKeys LARGE_KEYS = new LoadKeys(33, 1_000, false);
  private static final LoadKeys WATCHED_KEYS = new LoadKeys(34, 30, true);

  /// Fails at the first step or change of leader.
  public void run(Duration length) {
    cluster.awaitReady();
    long leaders = sum(LEADER_CHANGES);
    try (var calling = new Connections(cluster.endpoints(), CONNECTIONS).open();
        var watching = new Connections(cluster.endpoints(), 3).open();
        var watches = new WatchLoad(watching, 300, CONNECTIONS, WATCHED_KEYS)) {
      Load.unary(calling, LoadPlan.of(300, KEYS.space()), RequestTemplate.put(KEYS, VALUE_BYTES))
          .run();
      long rounds = Math.ceilDiv(length.toMillis(), ROUND.toMillis());
      long revision = 0;
      for (int round = 1; round <= rounds; round++) {
        System.err.printf("round %d of %d%n", round, rounds);
        load(calling, watches, length.dividedBy(rounds));
        long steps = sum(STEPS);
        long changes = sum(LEADER_CHANGES) - leaders;
        if (steps + changes > 0) {
          throw new IllegalStateException(
              "the members took %d steps, and saw %d changes of leader; see healthy-m*.log in --dir"
                  .formatted(steps, changes));
        }
        revision = cluster.compact(revision);
      }
    }
  }

  private void load(Connections open, WatchLoad watches, Duration length) {
    var many = LoadPlan.during(150, length);
    var some = LoadPlan.during(CONNECTIONS, length);
    var few = LoadPlan.during(3, length);
    BenchWorkload renewals = new KeepAliveWorkload(open, few.clients(), ROUND.toSeconds());
    var loads = new LinkedHashMap<String, CompletableFuture<LoadResult>>();
    loads.put("puts", Load.unary(open, many, RequestTemplate.put(KEYS, VALUE_BYTES)).start());
    loads.put("reads", Load.unary(open, many, RequestTemplate.range(KEYS, false)).start());
    loads.put("txns", Load.unary(open, some, RequestTemplate.putTxn(KEYS, 8, VALUE_BYTES)).start());
    loads.put(
        "large puts", Load.unary(open, few, RequestTemplate.put(LARGE_KEYS, 100_000)).start());
    loads.put(
        "large reads", Load.unary(open, few, RequestTemplate.rangeTxn(KEYS, 100, false)).start());
    loads.put("keep-alives", new Load(open.loop(), few, renewals).start());
    report("watched puts", watches.run(open, some, VALUE_BYTES).puts());
    loads.forEach((name, load) -> report(name, load.join()));
  }

  private static void report(String name, LoadResult result) {
    System.err.printf(
        "  %s: %.0f/s, p99 %.0f ms, errors %s%n",
        name, result.ratePerSecond(), result.latencies().percentileMillis(0.99), result.errors());
    if (result.failed() >= result.latencies().total()) {
      throw new IllegalStateException("most " + name + " failed, so the load proves nothing");
    }
  }

  private long sum(String metric) {
    return IntStream.range(0, 3).mapToLong(member -> cluster.metric(member, metric)).sum();
  }
}
