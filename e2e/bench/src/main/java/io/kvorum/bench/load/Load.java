package io.kvorum.bench.load;

import io.grpc.Channel;
import io.kvorum.bench.results.LoadResult;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A closed-loop load. Each client sends its next request when the previous one is answered, or
/// when it is due if the rate is limited. Everything runs on the connections' event loop.
///
/// With a limited rate, latency is measured from the time when a request was due. This avoids
/// coordinated omission: a stalled server is charged for the requests that it delayed.
public final class Load {
  /// The requests of a load.
  public interface Requests {
    /// Sends the request that follows `sequence` others.
    CompletableFuture<?> send(Channel channel, long sequence);
  }

  private static final long RETRY_DELAY_MILLIS = 10;
  private static final long TIMEOUT_SECONDS = 300;

  /// The load stops after this many consecutive failures.
  private static final int MAX_FAILURES_IN_A_ROW = 1_000;

  private final Connections connections;
  private final LoadPlan plan;
  private final Requests requests;
  private final CompletableFuture<LoadResult> outcome = new CompletableFuture<>();
  private final LatencyHistogram latencies = new LatencyHistogram();
  private final Map<String, Long> errors = new TreeMap<>();
  private final long begun = System.nanoTime();
  private long issued;
  private int finishedClients;
  private int failuresInARow;

  private Load(Connections connections, LoadPlan plan, Requests requests) {
    this.connections = connections;
    this.plan = plan;
    this.requests = requests;
  }

  public static LoadResult run(Connections connections, LoadPlan plan, Requests requests) {
    var load = new Load(connections, plan, requests);
    connections.loop().execute(() -> IntStream.range(0, plan.clients()).forEach(load::next));
    return load.outcome.join();
  }

  private void next(int client) {
    long sequence = issued++;
    long now = System.nanoTime() - begun;
    long due = plan.rate() == 0 ? now : (long) (sequence * 1e9 / plan.rate());
    if (plan.isOver(sequence, Math.max(now, due)) || failuresInARow >= MAX_FAILURES_IN_A_ROW) {
      if (++finishedClients == plan.clients()) {
        outcome.complete(latencies.result(begun, errors));
      }
    } else {
      var _ =
          connections
              .loop()
              .schedule(() -> send(client, sequence, begun + due), due - now, TimeUnit.NANOSECONDS);
    }
  }

  private void send(int client, long sequence, long dueNanos) {
    var _ =
        requests
            .send(connections.channel(client), sequence)
            .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .whenCompleteAsync(
                (_, failure) -> answered(client, dueNanos, failure), connections.loop());
  }

  private void answered(int client, long dueNanos, @Nullable Throwable failure) {
    if (failure == null) {
      latencies.record(System.nanoTime() - dueNanos);
      failuresInARow = 0;
      next(client);
    } else {
      errors.merge(FutureCall.describe(failure), 1L, Long::sum);
      failuresInARow++;
      var _ =
          connections
              .loop()
              .schedule(() -> next(client), RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
