package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.bench.load.UnaryWorkload;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/// Measures puts, reads and transactions against the leader of a warmed-up cluster.
record RequestScenario(int members) implements BenchScenario {

  /// Marks reads that start right after puts. etcd serves those at a different speed than at rest.
  static final String AFTER_PUTS = " after puts";

  private static final int PRELOAD_CLIENTS = 100;
  private static final int PRELOAD_CONNECTIONS = 10;
  private static final int MEDIUM = 100;
  private static final double READ_RATIO = 0.8;

  /// Half reads and half puts, to warm up both code paths.
  private static final double SETTLING_READ_RATIO = 0.5;

  /// A single client's requests take other paths through a member than large batches do.
  private static final List<Integer> SETTLING_CLIENTS = List.of(PRELOAD_CLIENTS, 1);

  @Override
  public String name() {
    return "requests";
  }

  @Override
  public void run(Run run) {
    ComparisonConfig settings = run.settings();
    try (BenchCluster cluster = run.start(members)) {
      fill(cluster, settings);
      settle(cluster, settings);
      if (settings.has(ComparisonConfig.Kind.PUT)) {
        for (int clients : settings.clients()) {
          measure(run, cluster, "put", clients, puts(settings));
        }
      }
      if (settings.has(ComparisonConfig.Kind.RANGE)) {
        ranges(run, cluster, "range-l", false);
        ranges(run, cluster, "range-s", true);
      }
      transactions(run, cluster);
      new StreamCases(run, cluster, members).measureAll();
    }
  }

  private void ranges(Run run, BenchCluster cluster, String name, boolean serializable) {
    RequestTemplate requests = RequestTemplate.range(run.settings().keys(), serializable);
    int most = run.settings().clients().stream().mapToInt(Integer::intValue).max().orElse(MEDIUM);
    afterPuts(run, cluster, name + AFTER_PUTS, most, requests);
    LockSupport.parkNanos(run.settings().pause().toNanos());
    for (int clients : run.settings().clients()) {
      measure(run, cluster, name, clients, requests);
    }
  }

  private void transactions(Run run, BenchCluster cluster) {
    ComparisonConfig settings = run.settings();
    if (settings.has(ComparisonConfig.Kind.TXN)) {
      measure(
          run,
          cluster,
          "txn compare+put",
          MEDIUM,
          RequestTemplate.compareTxn(settings.keys(), 1, settings.valueSize()));
    }
    if (settings.has(ComparisonConfig.Kind.MIXED)) {
      RequestTemplate reads = RequestTemplate.range(settings.keys(), false);
      measure(
          run,
          cluster,
          "mixed 80% reads",
          MEDIUM,
          open -> UnaryWorkload.mixed(open, reads, puts(settings), READ_RATIO));
    }
  }

  private static RequestTemplate puts(ComparisonConfig settings) {
    return RequestTemplate.put(settings.keys(), settings.valueSize());
  }

  private void measure(
      Run run, BenchCluster cluster, String name, int clients, RequestTemplate requests) {
    measure(run, cluster, name, clients, open -> new UnaryWorkload(open, requests));
  }

  private void measure(
      Run run, BenchCluster cluster, String name, int clients, BenchWorkload.Factory work) {
    ComparisonConfig settings = run.settings();
    try (var connections = connect(cluster, settings, clients)) {
      var warmUp = LoadPlan.during(clients, settings.warmUp());
      new Load(connections.loop(), warmUp, work.on(connections)).run();
      var meter = new ResourceMeter(cluster);
      var plan = LoadPlan.during(clients, settings.duration());
      LoadResult outcome = new Load(connections.loop(), plan, work.on(connections)).run();
      run.add(new BenchCase(members, name + " c" + clients), meter.read(outcome));
    }
  }

  private void afterPuts(
      Run run, BenchCluster cluster, String name, int clients, RequestTemplate requests) {
    ComparisonConfig settings = run.settings();
    try (var connections = connect(cluster, settings, clients)) {
      Load.unary(connections, LoadPlan.during(clients, settings.duration()), puts(settings)).run();
      var meter = new ResourceMeter(cluster);
      var plan = LoadPlan.during(clients, settings.duration());
      run.add(
          new BenchCase(members, name + " c" + clients),
          meter.read(Load.unary(connections, plan, requests).run()));
    }
  }

  private static Connections connect(BenchCluster cluster, ComparisonConfig settings, int clients) {
    return cluster.connectToLeader(Math.max(1, clients / settings.clientsPerConnection()));
  }

  /// Puts each key of the key space once.
  static void fill(BenchCluster cluster, ComparisonConfig settings) {
    long keySpace = settings.keySpace();
    var keys = new LoadKeys(settings.keySize(), keySpace, true);
    try (var connections = cluster.connectToLeader(PRELOAD_CONNECTIONS)) {
      var plan = LoadPlan.of(PRELOAD_CLIENTS, keySpace);
      checkAll(
          Load.unary(connections, plan, RequestTemplate.put(keys, settings.valueSize())).run());
    }
  }

  static void checkAll(LoadResult outcome) {
    if (outcome.failed() > 0) {
      throw new IllegalStateException("writing the keys failed: " + outcome.errors());
    }
  }

  /// Warms the cluster up with puts and reads, and waits until it is idle. Production members run
  /// for days, so JIT compilation should not be measured.
  static void settle(BenchCluster cluster, ComparisonConfig settings) {
    Duration settle = settings.settle();
    if (settle.isZero()) {
      return;
    }
    try (var connections = cluster.connectToLeader(PRELOAD_CONNECTIONS)) {
      RequestTemplate reads = RequestTemplate.range(settings.keys(), false);
      var work = UnaryWorkload.mixed(connections, reads, puts(settings), SETTLING_READ_RATIO);
      for (int clients : SETTLING_CLIENTS) {
        var plan = LoadPlan.during(clients, settle.dividedBy(SETTLING_CLIENTS.size()));
        new Load(connections.loop(), plan, work).run();
      }
    }
    cluster.awaitRest();
  }
}
