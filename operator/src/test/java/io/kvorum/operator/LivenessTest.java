package io.kvorum.operator;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.Operator;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.workarounds.Watches;
import io.kvorum.testkit.Await;
import java.time.Duration;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

final class LivenessTest {
  private static final Duration BOUND = Duration.ofMinutes(1);

  @Test
  void operatorWhoseWatchesCannotReconnect_isNotAlive() {
    var server = new CrudServer();
    try (KubernetesClient client = server.createClient()) {
      Operator operator =
          ClusterReconcilerTest.start(client, new OperatorMetrics(InstantSource.system()));
      try {
        Await.until("all watches run", BOUND, () -> Watches.areAlive(operator));

        server.destroy();

        Await.until("the operator needs a restart", BOUND, () -> !Watches.areAlive(operator));
      } finally {
        operator.stop();
      }
    }
  }
}
