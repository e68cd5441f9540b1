package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.WatchLoad;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/// Samples resident memory during minutes of puts with watchers, and after the load ends. History
/// is compacted periodically to stay within the quota.
record MemoryScenario(int members) implements BenchScenario {

  static final String NAME = "memory";

  private static final int CLIENTS = 100;
  private static final int CONNECTIONS = 10;
  private static final int WATCHING = 1;
  private static final int SAMPLES = 12;

  private static final Duration HISTORY = Duration.ofMinutes(1);

  /// The idle time after the load is the load's duration divided by this.
  private static final int REST_SHARE = 5;

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void run(Run run) {
    ComparisonConfig settings = run.settings();
    try (BenchCluster cluster = run.start(members)) {
      try (var watching = cluster.connectToLeader(WATCHING);
          var putting = cluster.connectToLeader(CONNECTIONS);
          var watches =
              new WatchLoad(watching, settings.watchers(), CONNECTIONS, settings.keys())) {
        var plan = LoadPlan.during(CLIENTS, settings.memory());
        var load =
            CompletableFuture.supplyAsync(() -> watches.run(putting, plan, settings.valueSize()));
        sample(run, cluster);
        RequestScenario.checkAll(load.join().puts());
      }
      Duration rest = settings.memory().dividedBy(REST_SHARE);
      parkUntil(System.nanoTime() + rest.toNanos());
      add(run, cluster, " %s later", rest);
    }
  }

  private void sample(Run run, BenchCluster cluster) {
    Duration step = run.settings().memory().dividedBy(SAMPLES);
    long began = System.nanoTime();
    Duration compaction = HISTORY;
    long revision = 0;
    for (int sample = 1; sample <= SAMPLES; sample++) {
      Duration due = step.multipliedBy(sample);
      for (; compaction.compareTo(due) < 0; compaction = compaction.plus(HISTORY)) {
        parkUntil(began + compaction.toNanos());
        revision = cluster.compact(revision);
      }
      parkUntil(began + due.toNanos());
      add(run, cluster, " after %s of puts", due);
    }
  }

  private static void parkUntil(long nanos) {
    while (nanos - System.nanoTime() > 0) {
      LockSupport.parkNanos(nanos - System.nanoTime());
    }
  }

  private void add(Run run, BenchCluster cluster, String name, Duration time) {
    run.add(
        new BenchCase(members, NAME + name.formatted(time.toSeconds() + " s")),
        new ComparisonResults.Measurement()
            .with(BenchMetric.RESIDENT, cluster.residentMegabytes()));
  }
}
