package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.KeepAliveWorkload;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.WatchLoad;
import io.kvorum.bench.load.WatchLoadResult;

/// The cases that use streams: watches and lease renewals.
record StreamCases(BenchScenario.Run run, BenchCluster cluster, int members) {

  static final String WATCH = "watch, one key";

  private static final int PUTTERS = 100;
  private static final int CONNECTIONS = 10;
  private static final int STREAMS = 100;
  private static final int LEASES = 100;
  private static final long LEASE_SECONDS = 120;

  /// Puts per watcher: enough for a few seconds of events, plus an unmeasured warm-up.
  private static final long PUTS = 4;

  private static final long WARM_UP_PUTS = 1;

  /// The put rate for measuring watch latency, per second. It is low enough to avoid a backlog.
  private static final double CALM_RATE = 100;

  void measureAll() {
    if (run.settings().has(ComparisonConfig.Kind.LEASE)) {
      renewals();
    }
    if (run.settings().has(ComparisonConfig.Kind.WATCH)) {
      events();
    }
  }

  private void renewals() {
    ComparisonConfig settings = run.settings();
    try (var connections = cluster.connectToLeader(CONNECTIONS)) {
      var work = new KeepAliveWorkload(connections, LEASES, LEASE_SECONDS);
      new Load(connections.loop(), LoadPlan.during(LEASES, settings.warmUp()), work).run();
      var meter = new ResourceMeter(cluster);
      var plan = LoadPlan.during(LEASES, settings.duration());
      LoadResult outcome = new Load(connections.loop(), plan, work).run();
      run.add(new BenchCase(members, "lease keep-alive c" + LEASES), meter.read(outcome));
    }
  }

  private void events() {
    ComparisonConfig settings = run.settings();
    var oneKey = new LoadKeys(settings.keySize(), 1, true);
    try (var watching = cluster.connectToLeader(CONNECTIONS);
        var putting = cluster.connectToLeader(CONNECTIONS);
        var watches = new WatchLoad(watching, settings.watchers(), STREAMS, oneKey)) {
      var _ =
          watches.run(
              putting,
              LoadPlan.of(PUTTERS, WARM_UP_PUTS * settings.watchers()),
              settings.valueSize());
      measure(watches, putting, WATCH, LoadPlan.of(PUTTERS, PUTS * settings.watchers()));
      var calm = new LoadPlan(1, 0, settings.duration(), CALM_RATE);
      measure(watches, putting, "watch, one key, %.0f puts/s".formatted(CALM_RATE), calm);
    }
  }

  private void measure(WatchLoad watches, Connections putting, String name, LoadPlan plan) {
    var meter = new ResourceMeter(cluster);
    WatchLoadResult outcome = watches.run(putting, plan, run.settings().valueSize());
    if (!outcome.faults().isEmpty()) {
      throw new IllegalStateException("watchers missed events: " + outcome.faults());
    }
    run.add(
        new BenchCase(members, name),
        meter.read(outcome.ratePerSecond(), outcome.latencies(), outcome.puts().failed()));
  }
}
