package io.kvorum.bench.compare;

import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.bench.load.UnaryWorkload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Restarts three members in turn under a steady load of puts. As behind a Service, a member gets
/// no new calls from its signal until it is ready.
final class RollCase implements BenchWorkload {
  private static final int CLIENTS = 1_000;

  /// Null while that member is down.
  private final AtomicReferenceArray<@Nullable BenchWorkload> members =
      new AtomicReferenceArray<>(3);

  private final List<Connections> opened = new ArrayList<>();
  private final ComparisonOptions options;

  private RollCase(ComparisonOptions options) {
    this.options = options;
  }

  static void measure(ComparisonTurn turn) {
    var roll = new RollCase(turn.options());
    try (BenchCluster cluster = turn.start();
        Connections loop = cluster.connectToLeader(1)) {
      RequestCases.settle(cluster, turn.options());
      IntStream.range(0, 3).forEach(member -> roll.connect(cluster, member));
      var load =
          new Load(
              loop.loop(),
              new LoadPlan(CLIENTS, Long.MAX_VALUE, Duration.ZERO, turn.options().rollRate),
              roll.on(loop));
      CompletableFuture<LoadResult> running = load.start();
      long begun = System.nanoTime();
      IntStream.range(0, 3).forEach(member -> roll.restart(cluster, member));
      double seconds = BenchCluster.secondsSince(begun);
      load.stop();
      LoadResult result = running.orTimeout(1, TimeUnit.MINUTES).join();
      turn.add(
          "rolling restart",
          Map.of(
              BenchMetric.P99,
              result.latencies().percentileMillis(0.99),
              BenchMetric.SECONDS,
              seconds,
              BenchMetric.FAILED,
              (double) result.failed()));
    } finally {
      roll.opened.forEach(Connections::close);
    }
  }

  /// Each member's connection has an event loop of its own, so the replies return to the load's.
  private BenchWorkload on(Connections loop) {
    return (client, turn, reply) ->
        send(
            client,
            turn,
            new Reply() {
              @Override
              public void succeeded(int kind) {
                loop.loop().execute(() -> reply.succeeded(kind));
              }

              @Override
              public void failed(String error) {
                loop.loop().execute(() -> reply.failed(error));
              }
            });
  }

  @Override
  public void send(int client, long turn, Reply reply) {
    BenchWorkload member = members.get((int) (turn % 3));
    if (member == null) {
      send(client, turn + 1, reply);
    } else {
      member.send(client, turn, reply);
    }
  }

  private void restart(BenchCluster cluster, int member) {
    members.set(member, null);
    cluster.member(member).stop();
    cluster.restartUntilReady(member);
    connect(cluster, member);
    LockSupport.parkNanos(options.duration().toNanos());
  }

  private void connect(BenchCluster cluster, int member) {
    opened.add(
        new Connections(List.of(cluster.endpoints().get(member)), 1, cluster.security()).open());
    members.set(member, new UnaryWorkload(opened.getLast(), options.puts()));
  }
}
