package io.kvorum.bench.compare;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.Connections;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// Kills the leader of three members under load, and measures each client's longest wait.
final class FailoverCase {

  private static final int CLIENTS = 6;
  private static final Duration PUT_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(10);
  private static final long TIMEOUT_SECONDS = 60;

  /// The number of puts per client before the kill, so that all clients are active by then.
  private static final int PUTS_BEFORE = 50;

  private final Connections connections;
  private final AtomicInteger starting = new AtomicInteger(CLIENTS);
  private final CompletableFuture<Boolean> underWay = new CompletableFuture<>();
  private volatile boolean leaderKilled;
  private volatile boolean ended;

  private FailoverCase(Connections connections) {
    this.connections = connections;
  }

  static void measure(ComparisonTurn turn) {
    var gaps = new ArrayList<Double>();
    try (BenchCluster cluster = turn.start()) {
      for (int trial = 0; trial < turn.options().trials; trial++) {
        try (var open = new Connections(cluster.endpoints(), turn.members(), cluster.security())) {
          gaps.addAll(new FailoverCase(open).killLeader(cluster));
        }
      }
    }
    turn.add(
        "failover after kill -9 of the leader",
        Map.of(
            BenchMetric.SECONDS, ComparisonTurn.median(gaps),
            BenchMetric.LONGEST, Collections.max(gaps)));
  }

  private List<Double> killLeader(BenchCluster cluster) {
    var clients = new ArrayList<CompletableFuture<Double>>();
    for (int i = 0; i < CLIENTS; i++) {
      int client = i;
      clients.add(
          CompletableFuture.supplyAsync(
              () -> longestGap(client), Thread.ofPlatform().daemon()::start));
    }
    try {
      var _ = await(underWay, "the clients could not write");
      int leader = cluster.indexOfLeader();
      cluster.member(leader).kill();
      leaderKilled = true;
      List<Double> gaps =
          clients.stream().map(each -> await(each, "the cluster did not recover")).toList();
      var _ = cluster.restart(leader);
      return gaps;
    } finally {
      ended = true;
    }
  }

  /// Puts until a put that was sent after the kill succeeds, and switches to the next member after
  /// each failure. Returns the longest time between two responses.
  private double longestGap(int client) {
    var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("failover" + client)).build();
    double longest = 0;
    long lastAnswer = System.nanoTime();
    boolean served = false;
    for (int member = client, done = 0; !served && !ended; ) {
      boolean after = leaderKilled;
      try {
        var kv = KVGrpc.newBlockingStub(connections.channel(member));
        var _ = kv.withDeadlineAfter(PUT_TIMEOUT).put(put);
      } catch (StatusRuntimeException _) {
        member++;
        LockSupport.parkNanos(RETRY_PAUSE.toNanos());
        continue;
      }
      done++;
      if (done > PUTS_BEFORE) {
        longest = Math.max(longest, BenchCluster.secondsSince(lastAnswer));
      } else if (done == PUTS_BEFORE && starting.decrementAndGet() == 0) {
        underWay.complete(true);
      }
      lastAnswer = System.nanoTime();
      served = after;
    }
    return longest;
  }

  private static <T> T await(CompletableFuture<T> result, String otherwise) {
    try {
      return result.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      throw new IllegalStateException(otherwise + " within " + TIMEOUT_SECONDS + " s", e);
    }
  }
}
