package io.kvorum.bench.compare;

import static io.kvorum.bench.compare.ComparisonTurn.median;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.SystemUnderTest;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.RawCalls;
import io.kvorum.bench.load.ReturningClients;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/// Measures how members start, restart and join, and what a large store costs.
final class RestartCases {

  private static final int SECONDS_OF_FIRST_LOAD = 3;
  private static final int FIRST_CLIENTS = 10;
  private static final int MAX_LOADING_CLIENTS = 1_000;
  private static final int PAGE_KEYS = 10_000;
  private static final int MILLION = 1_000_000;

  private RestartCases() {}

  /// The time from the start to the first put, and the first seconds of load. Clusters of several
  /// members use peer TLS.
  static void start(ComparisonTurn turn) {
    SystemUnderTest system = turn.members() == 1 ? turn.system() : turn.system().withPeerTls();
    var seconds = new ArrayList<Double>();
    var cpu = new ArrayList<Double>();
    var rates = new TreeMap<Integer, List<Double>>();
    var plan = LoadPlan.during(FIRST_CLIENTS, turn.options().warmUp());
    for (int trial = 0; trial < turn.options().trials; trial++) {
      try (var cluster = new BenchCluster(system, turn.members(), turn.directory());
          var open =
              new Connections(
                  cluster.endpoints().subList(0, 1), FIRST_CLIENTS, cluster.security())) {
        cpu.add(cluster.cpuSeconds());
        seconds.add(cluster.secondsToFirstWrite());
        for (int second = 1; second <= SECONDS_OF_FIRST_LOAD; second++) {
          double rate = Load.unary(open, plan, turn.options().puts()).run().ratePerSecond();
          rates.computeIfAbsent(second, _ -> new ArrayList<>()).add(rate);
        }
      }
    }
    addStarts(turn, "fresh start to first put", seconds, cpu);
    rates.forEach((second, each) ->
        turn.add(
            "puts in second " + second + " after a start", Map.of(BenchMetric.RATE, median(each))));
  }

  /// Kills a member that has many clients and starts it again at once. Measures the time from that
  /// start until the last client has its watch back.
  static void returningClients(ComparisonTurn turn) {
    var seconds = new ArrayList<Double>();
    var cpu = new ArrayList<Double>();
    int count = turn.options().returningClients;
    try (BenchCluster cluster = turn.start();
        var clients =
            new ReturningClients(cluster.endpoints().getFirst(), cluster.security(), count)) {
      long _ = clients.awaitServed();
      for (int trial = 0; trial < turn.options().trials; trial++) {
        cluster.member(0).kill();
        long begun = System.nanoTime();
        double _ = cluster.restart(0);
        seconds.add((clients.awaitServed() - begun) / 1e9);
        cpu.add(cluster.cpuSeconds());
      }
    }
    addStarts(turn, "all clients served after kill -9", seconds, cpu);
  }

  private static void addStarts(
      ComparisonTurn turn, String name, List<Double> seconds, List<Double> cpu) {
    turn.add(
        name, Map.of(BenchMetric.SECONDS, median(seconds), BenchMetric.START_CPU, median(cpu)));
  }

  /// The time that a fourth member takes to catch up with a loaded cluster.
  static void join(ComparisonTurn turn) {
    try (BenchCluster cluster = turn.start()) {
      fill(turn, cluster);
      turn.add("fourth member caught up", Map.of(BenchMetric.SECONDS, cluster.addMember()));
    }
  }

  /// One member with many keys: load, memory, paging, snapshot, restarts and restore.
  static void loaded(ComparisonTurn turn) {
    try (BenchCluster cluster = turn.start()) {
      fill(turn, cluster);
      add(turn, cluster, "all of them in pages of 10,000", pages(cluster, turn.options()));
      add(turn, cluster, "etcdctl snapshot save", cluster.saveSnapshot());
      cluster.member(0).stop();
      add(turn, cluster, "restart to first linearizable read", cluster.restart(0));
      cluster.member(0).kill();
      add(turn, cluster, "the same after kill -9", cluster.restart(0));
      cluster.member(0).kill();
      add(turn, cluster, "restore to first linearizable read", cluster.restoreSnapshot());
    }
  }

  private static void fill(ComparisonTurn turn, BenchCluster cluster) {
    int keys = turn.options().loadedKeys;
    int clients = Math.min(MAX_LOADING_CLIENTS, keys);
    try (Connections open = RequestCases.connect(cluster, clients)) {
      turn.measure(
          named(turn, "load"),
          cluster,
          () -> RequestCases.fill(open, clients, keys, turn.options()));
    }
  }

  /// Reads all keys page by page. Only the length of each response is checked.
  private static double pages(BenchCluster cluster, ComparisonOptions options) {
    var keys = new LoadKeys(ComparisonOptions.KEY_BYTES, options.loadedKeys, true);
    var page =
        RangeRequest.newBuilder().setRangeEnd(ByteString.copyFrom(new byte[1])).setLimit(PAGE_KEYS);
    try (var connections = cluster.connectToLeader(1)) {
      long begun = System.nanoTime();
      for (long first = 0; first < keys.space(); first += PAGE_KEYS) {
        byte[] from = new byte[keys.size()];
        keys.write(first, from, 0);
        int bytes =
            ClientCalls.blockingUnaryCall(
                connections.channel(0),
                RawCalls.unary(KVGrpc.getRangeMethod()),
                CallOptions.DEFAULT.withDeadlineAfter(Duration.ofMinutes(1)),
                page.setKey(ByteString.copyFrom(from)).build().toByteArray());
        if (bytes < Math.min(PAGE_KEYS, keys.space() - first) * (keys.size() + options.valueSize)) {
          throw new IllegalStateException("the page at key " + first + " lacks keys or values");
        }
      }
      return BenchCluster.secondsSince(begun);
    }
  }

  private static void add(ComparisonTurn turn, BenchCluster cluster, String name, double seconds) {
    turn.add(
        named(turn, name),
        Map.of(BenchMetric.SECONDS, seconds, BenchMetric.RESIDENT, cluster.residentMegabytes()));
  }

  static String named(ComparisonTurn turn, String name) {
    int keys = turn.options().loadedKeys;
    return keys % MILLION == 0
        ? keys / MILLION + " M keys: " + name
        : String.format(Locale.ROOT, "%,d keys: %s", keys, name);
  }
}
