package io.kvorum.bench.compare;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.RawCalls;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/// Measures one member with many keys: load, memory, paging, snapshot and restarts.
///
/// @param keys the number of keys
record LargeStoreScenario(long keys) implements BenchScenario {

  static final String LOAD = "1 M keys: load";
  static final String PAGES = "1 M keys: all of them in pages of 10,000";
  static final String SNAPSHOT = "1 M keys: etcdctl snapshot save";
  static final String RESTART = "1 M keys: restart to first linearizable read";
  static final String RESTART_AFTER_KILL = "1 M keys: the same after kill -9";

  private static final long MILLION = 1_000_000;
  private static final int CLIENTS = 1_000;
  private static final int CONNECTIONS = 100;
  private static final long PAGE_KEYS = 10_000;
  private static final long PAGE_SECONDS = 60;

  @Override
  public String name() {
    return named("1 M keys");
  }

  @Override
  public int members() {
    return 1;
  }

  @Override
  public void run(Run run) {
    ComparisonConfig settings = run.settings();
    try (BenchCluster cluster = run.start(1)) {
      run.add(new BenchCase(1, named(LOAD)), fill(cluster, settings, keys));
      add(run, PAGES, pages(cluster, settings), cluster);
      add(run, SNAPSHOT, cluster.saveSnapshot(), cluster);
      cluster.member(0).stop();
      add(run, RESTART, cluster.restart(0), cluster);
      cluster.member(0).kill();
      add(run, RESTART_AFTER_KILL, cluster.restart(0), cluster);
    }
  }

  /// Puts each key once, and returns the figures of that load.
  static ComparisonResults.Measurement fill(
      BenchCluster cluster, ComparisonConfig settings, long keys) {
    try (var connections = cluster.connectToLeader(CONNECTIONS)) {
      var meter = new ResourceMeter(cluster);
      var puts =
          RequestTemplate.put(new LoadKeys(settings.keySize(), keys, true), settings.valueSize());
      var load = Load.unary(connections, LoadPlan.of(CLIENTS, keys), puts);
      LoadResult outcome;
      try (var _ = ComparisonRun.progress(load::answered, "keys", keys)) {
        outcome = load.run();
      }
      RequestScenario.checkAll(outcome);
      return meter.read(outcome).with(BenchMetric.SECONDS, outcome.seconds());
    }
  }

  /// Reads all keys page by page. Only the length of each response is checked.
  private double pages(BenchCluster cluster, ComparisonConfig settings) {
    var ofAll = new LoadKeys(settings.keySize(), keys, true);
    try (var connections = cluster.connectToLeader(1)) {
      long begun = System.nanoTime();
      for (long first = 0; first < keys; first += PAGE_KEYS) {
        byte[] from = new byte[ofAll.size()];
        ofAll.write(first, from, 0);
        byte[] request =
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(from))
                .setRangeEnd(ByteString.copyFrom(new byte[1]))
                .setLimit(PAGE_KEYS)
                .build()
                .toByteArray();
        int bytes =
            ClientCalls.blockingUnaryCall(
                connections.channel(0),
                RawCalls.unary(KVGrpc.getRangeMethod()),
                CallOptions.DEFAULT.withDeadlineAfter(PAGE_SECONDS, TimeUnit.SECONDS),
                request);
        long least = Math.min(PAGE_KEYS, keys - first) * (ofAll.size() + settings.valueSize());
        if (bytes < least) {
          throw new IllegalStateException(
              "the page at key %d has %d bytes; its keys and values have %d"
                  .formatted(first, bytes, least));
        }
      }
      return (System.nanoTime() - begun) / 1e9;
    }
  }

  private void add(Run run, String name, double seconds, BenchCluster cluster) {
    run.add(
        new BenchCase(1, named(name)),
        new ComparisonResults.Measurement()
            .with(BenchMetric.SECONDS, seconds)
            .with(BenchMetric.RESIDENT, cluster.residentMegabytes()));
  }

  private String named(String name) {
    String count =
        keys % MILLION == 0 ? keys / MILLION + " M" : String.format(Locale.ROOT, "%,d", keys);
    return name.replace("1 M", count);
  }
}
