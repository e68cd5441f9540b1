package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.StoreClient;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The operator's half of the smoke story, on Kubernetes' own control plane.
@ExtendWith(SharedKubernetes.class)
@Tag("smoke")
final class OperatorSmokeIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;

  @Test
  void cluster_growsToThree_losesAVolume_andKeepsItsData(LocalKubernetes kubernetes) {
    kubernetes.applyCluster("demo", " replicas: 1");
    kubernetes.awaitEndpoints("demo", 1);
    try (var client = new StoreClient(kubernetes.service("demo"), BOUND)) {
      client.put("kept", "yes");
    }

    kubernetes.kubectl("scale", "kvc/demo", "--replicas=3");
    kubernetes.awaitEndpoints("demo", 3);

    kubernetes.loseVolume("demo-1");
    Kubernetes.await(
        "a new member joins", BOUND, () -> kubernetes.members("demo").contains("demo-4"));
    for (String endpoint : kubernetes.awaitEndpoints("demo", 3)) {
      try (var client = new StoreClient(endpoint, BOUND)) {
        assertThat(client.get("kept", false).getKvs(0).getValue().toStringUtf8()).isEqualTo("yes");
      }
    }
    assertThat(kubernetes.members("demo")).containsExactly("demo-2", "demo-3", "demo-4");
  }
}
