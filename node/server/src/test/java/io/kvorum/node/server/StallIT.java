package io.kvorum.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.server.pipeline.Proposer;
import io.kvorum.node.server.status.LocalStatus.Probe;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A lone member whose applier is blocked. Its reads still work, and it has no peer to compare.
@Tag("store")
final class StallIT {
  private static final Duration BOUND = Duration.ofSeconds(40);

  /// The Raft loop applies a small entry itself.
  @ParameterizedTest
  @CsvSource({"1, its Raft loop is blocked", "100000, blocked in io.kvorum.node.server.StallIT"})
  void blockedApplier_failsTheProbe_whichSaysWhere(
      int valueBytes, String cause, @TempDir Path directory) {
    try (var cluster =
        LocalCluster.of(directory, 1).withRequestTimeout(Duration.ofSeconds(2)).start()) {
      LocalCluster.Node node = cluster.node(1);
      Calls.put(node, "k", "v");
      var end = new CompletableFuture<Void>();
      try {
        put(node, valueBytes, blockingUntil(end));
        Await.until("it says why", BOUND, () -> readiness(node).toString().contains(cause));
      } finally {
        end.complete(null);
      }
      Await.until("it is ready", BOUND, () -> readiness(node) instanceof Probe.Healthy);
      assertThat(node.stopped()).isNotDone();
    }
  }

  private static void put(LocalCluster.Node node, int valueBytes, PendingCall call) {
    var value = Bytes.wrap(new byte[valueBytes]);
    ((Proposer) node.status())
        .propose(new Command.Put(Bytes.utf8("k"), value, 0, false, false, false), call);
  }

  private static PendingCall blockingUntil(CompletableFuture<Void> end) {
    return new PendingCall() {
      @Override
      protected @Nullable ResponseBudget beginResponse() {
        end.join();
        return null;
      }

      @Override
      protected void answered(Answer answer) {}
    };
  }

  private static Probe readiness(LocalCluster.Node node) {
    return node.status().probeReadiness().join();
  }
}
