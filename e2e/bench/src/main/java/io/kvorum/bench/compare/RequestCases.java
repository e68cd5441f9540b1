package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.compare.ComparisonOptions.Kind;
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
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/// Measures requests and streams against the leader of a warmed-up cluster.
record RequestCases(ComparisonTurn turn, ComparisonOptions options, BenchCluster cluster) {

  /// Marks reads that start right after puts. etcd serves those at a different speed than at rest.
  static final String AFTER_PUTS = " after puts";

  private static final int CLIENTS = 100;
  private static final int CLIENTS_PER_CONNECTION = 10;
  private static final int STREAMS = 100;
  private static final long LEASE_SECONDS = 120;
  private static final int MEMORY_SAMPLES = 12;

  /// Enough for a few seconds of events.
  private static final long PUTS_PER_WATCHER = 4;

  /// The puts per second at which watches have no backlog.
  private static final int CALM_RATE = 100;

  static void measureAll(ComparisonTurn turn) {
    try (BenchCluster cluster = turn.start()) {
      settle(cluster, turn.options());
      turn.options().cases.stream()
          .sorted()
          .forEach(new RequestCases(turn, turn.options(), cluster)::measure);
    }
  }

  private void measure(Kind kind) {
    switch (kind) {
      case PUT -> options.clients.forEach(clients -> measure("put", clients, options.puts()));
      case RANGE -> {
        ranges("range-l", RequestTemplate.range(options.keys(), false));
        ranges("range-s", RequestTemplate.range(options.keys(), true));
      }
      case TXN ->
          measure(
              "txn compare+put",
              CLIENTS,
              RequestTemplate.compareTxn(options.keys(), 1, options.valueSize));
      case MIXED -> measure("mixed 80% reads", CLIENTS, open -> mixed(open, options, 0.8));
      case LEASE ->
          measure(
              "lease keep-alive",
              CLIENTS,
              open -> new KeepAliveWorkload(open, CLIENTS, LEASE_SECONDS));
      case WATCH -> watches();
      case LOADED, JOIN, FAILOVER, ROLL, START, RETURN, IDLE, MEMORY, LARGE, DISK -> {}
    }
  }

  private void ranges(String name, RequestTemplate reads) {
    var plan = LoadPlan.during(Collections.max(options.clients), options.duration());
    try (var connections = connect(cluster, plan.clients())) {
      Load.unary(connections, plan, options.puts()).run();
      Load load = Load.unary(connections, plan, reads);
      turn.measure(name + AFTER_PUTS + " c" + plan.clients(), cluster, load::run);
    }
    // etcd commits the puts in the background.
    park(options.warmUp().multipliedBy(2));
    options.clients.forEach(clients -> measure(name, clients, reads));
  }

  private void measure(String name, int clients, RequestTemplate requests) {
    measure(name, clients, open -> new UnaryWorkload(open, requests));
  }

  private void measure(String name, int clients, BenchWorkload.Factory factory) {
    try (var connections = connect(cluster, clients)) {
      BenchWorkload work = factory.on(connections);
      new Load(connections.loop(), LoadPlan.during(clients, options.warmUp()), work).run();
      var load = new Load(connections.loop(), LoadPlan.during(clients, options.duration()), work);
      turn.measure(name + " c" + clients, cluster, load::run);
    }
  }

  private void watches() {
    var oneKey = new LoadKeys(ComparisonOptions.KEY_BYTES, 1, true);
    try (var watching = connect(cluster, CLIENTS);
        var putting = connect(cluster, CLIENTS);
        var watches = new WatchLoad(watching, options.watchers, STREAMS, oneKey)) {
      var _ = events(watches, putting, LoadPlan.of(CLIENTS, options.watchers));
      var flood = LoadPlan.of(CLIENTS, PUTS_PER_WATCHER * options.watchers);
      turn.measure("watch, one key", cluster, () -> events(watches, putting, flood));
      var calm = new LoadPlan(1, 0, options.duration(), CALM_RATE);
      turn.measure(
          "watch, one key, " + CALM_RATE + " puts/s",
          cluster,
          () -> events(watches, putting, calm));
    }
  }

  /// The result counts events, not puts.
  private LoadResult events(WatchLoad watches, Connections putting, LoadPlan plan) {
    WatchLoadResult outcome = watches.run(putting, plan, options.valueSize);
    if (!outcome.faults().isEmpty()) {
      throw new IllegalStateException("watchers missed events: " + outcome.faults());
    }
    LoadResult puts = outcome.puts();
    return new LoadResult(outcome.seconds(), outcome.latencies(), puts.kinds(), puts.errors());
  }

  /// Samples resident memory during minutes of puts with watchers, and after a pause.
  static void memory(ComparisonTurn turn) {
    ComparisonOptions options = turn.options();
    Duration length = LoadPlan.seconds(options.memoryMinutes * 60);
    try (BenchCluster cluster = turn.start()) {
      var cases = new RequestCases(turn, options, cluster);
      try (var watching = connect(cluster, 1);
          var putting = connect(cluster, CLIENTS);
          var watches =
              new WatchLoad(watching, options.watchers, CLIENTS_PER_CONNECTION, options.keys())) {
        var plan = LoadPlan.during(CLIENTS, length);
        var load =
            CompletableFuture.supplyAsync(() -> watches.run(putting, plan, options.valueSize));
        cases.sampleMemory(length.dividedBy(MEMORY_SAMPLES));
        var _ = checkAll(load.join().puts());
      }
      Duration pause = length.dividedBy(5);
      park(pause);
      cases.addMemory(pause.toSeconds() + " s later");
    }
  }

  /// Compacts once a minute, so that the history stays small.
  private void sampleMemory(Duration step) {
    long begun = System.nanoTime();
    long minutes = 0;
    long revision = 0;
    for (int sample = 1; sample <= MEMORY_SAMPLES; sample++) {
      Duration due = step.multipliedBy(sample);
      for (; Duration.ofMinutes(minutes + 1).compareTo(due) < 0; minutes++) {
        park(Duration.ofMinutes(minutes + 1).minusNanos(System.nanoTime() - begun));
        revision = cluster.compact(revision);
      }
      park(due.minusNanos(System.nanoTime() - begun));
      addMemory("after " + due.toSeconds() + " s of puts");
    }
  }

  private void addMemory(String when) {
    turn.add("memory " + when, Map.of(BenchMetric.RESIDENT, cluster.residentMegabytes()));
  }

  private static void park(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    while (end - System.nanoTime() > 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }

  /// Writes the keys, warms the cluster up with puts and reads, and waits until it is idle.
  /// Production members run for days, so JIT compilation should not be measured.
  static void settle(BenchCluster cluster, ComparisonOptions options) {
    try (var connections = connect(cluster, CLIENTS)) {
      var _ = fill(connections, CLIENTS, options.keySpaceSize, options);
      if (options.settleSeconds > 0) {
        // A single client's requests take other paths through a member than large batches do.
        for (int clients : List.of(CLIENTS, 1)) {
          var plan = LoadPlan.during(clients, LoadPlan.seconds(options.settleSeconds / 2));
          new Load(connections.loop(), plan, mixed(connections, options, 0.5)).run();
        }
        cluster.awaitRest();
      }
    }
  }

  /// Puts each key once.
  static LoadResult fill(Connections open, int clients, int keys, ComparisonOptions options) {
    var all = new LoadKeys(ComparisonOptions.KEY_BYTES, keys, true);
    var puts = RequestTemplate.put(all, options.valueSize);
    return checkAll(Load.unary(open, LoadPlan.of(clients, keys), puts).run());
  }

  private static LoadResult checkAll(LoadResult outcome) {
    if (outcome.failed() > 0) {
      throw new IllegalStateException("writing the keys failed: " + outcome.errors());
    }
    return outcome;
  }

  private static BenchWorkload mixed(Connections open, ComparisonOptions options, double reads) {
    return UnaryWorkload.mixed(
        open, RequestTemplate.range(options.keys(), false), options.puts(), reads);
  }

  static Connections connect(BenchCluster cluster, int clients) {
    return cluster.connectToLeader(Math.max(1, clients / CLIENTS_PER_CONNECTION));
  }
}
