package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.FreshKeyWriters;
import io.kvorum.suite.history.StockGoClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/// `kubectl scale` from 5 to 3 and back, while writers share one official Go client. No write takes
/// effect twice, none is lost, and no call fails.
@Timeout(value = 2, unit = TimeUnit.HOURS)
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class ScalingUnderGoClientIT {

  private static final int ROUNDS = Integer.getInteger("suite.scalings", 1);
  private static final int WRITES_BETWEEN = 500;

  /// Writers that never pause would leave no processor to members that start.
  private static final Duration PAUSE = Duration.ofMillis(20);

  private static final String MANIFEST =
      """
      apiVersion: kvorum.io/v1beta1
      kind: StoreCluster
      metadata:
        name: demo
      spec:
        replicas: 5
        tls: {client: {source: None}}
        storage:
          size: 1Gi
      """;

  @Test
  void scaling_underLoad_writesNothingTwiceAndFailsNoCall(Kubernetes kubernetes) throws Exception {
    kubernetes.apply(MANIFEST);
    try (var client = new StockGoClient(kubernetes.awaitEndpoints("demo", 5));
        var writers = FreshKeyWriters.start(client, "fresh/", PAUSE)) {
      writers.awaitWrites(WRITES_BETWEEN);
      for (int round = 0; round < ROUNDS; round++) {
        for (int replicas : List.of(3, 5)) {
          kubernetes.kubectl("scale", "kvc/demo", "--replicas=" + replicas);
          // Only afterwards: the client must still call the members while they leave.
          client.setEndpoints(kubernetes.awaitEndpoints("demo", replicas));
          writers.awaitWrites(WRITES_BETWEEN);
        }
      }
      FreshKeyWriters.Tally tally = writers.finish(kubernetes.endpoints("demo").getFirst());
      System.out.printf("scale 5 to 3 to 5, %d times: %s%n", ROUNDS, tally);
      assertThat(tally.isSafe()).as("one call, one effect: %s", tally).isTrue();
      assertThat(tally.failures()).as("failed calls").isEmpty();
    }
  }
}
