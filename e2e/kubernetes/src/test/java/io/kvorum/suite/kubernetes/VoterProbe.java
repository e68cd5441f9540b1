package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Pacing;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Counts the members of a cluster that answer as voters. It asks them, and not the status, which
/// is the operator's own word.
final class VoterProbe {
  private static final Duration BETWEEN_COUNTS = Duration.ofMillis(500);
  private static final long CALL_SECONDS = 5;

  /// @param fewest the lowest count
  /// @param longestShortage the longest time in one piece with fewer voters than expected
  record Result(int fewest, Duration longestShortage) {}

  private final Kubernetes kubernetes;
  private final String cluster;

  VoterProbe(Kubernetes kubernetes, String cluster) {
    this.kubernetes = kubernetes;
    this.cluster = cluster;
  }

  /// Counts again and again until the work is done.
  Result countDuring(Future<?> work, int expected) {
    int fewest = Integer.MAX_VALUE;
    long lastComplete = System.nanoTime();
    long longestNanos = 0;
    do {
      int voters = count();
      fewest = Math.min(fewest, voters);
      if (voters >= expected) {
        lastComplete = System.nanoTime();
      } else {
        longestNanos = Math.max(longestNanos, System.nanoTime() - lastComplete);
      }
      Pacing.pause(BETWEEN_COUNTS);
    } while (!work.isDone());
    return new Result(fewest, Duration.ofNanos(longestNanos));
  }

  private int count() {
    return (int) kubernetes.podsOf(cluster).stream().filter(this::votes).count();
  }

  private boolean votes(JsonNode pod) {
    if (!pod.path("status").has("podIP")) {
      return false;
    }
    try (var client = new StoreClient(kubernetes.endpoint(pod))) {
      return !MaintenanceGrpc.newBlockingStub(client.channel())
          .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
          .status(StatusRequest.getDefaultInstance())
          .getIsLearner();
    } catch (StatusRuntimeException _) {
      return false;
    }
  }
}
