package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.StoreClient;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A cluster that can spare no member does not block the drain of a node, and keeps its data.
@AnyKubernetes
@Disruptive
@Tag("kubernetes")
final class DrainIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;

  @Test
  void nodeOfAMemberThatCannotBeSpared_isDrained(Kubernetes kubernetes) {
    for (int replicas = 1; replicas <= 2; replicas++) {
      kubernetes.applyCluster("drained", "replicas: " + replicas);
      String value = "with " + replicas;
      try (var client =
          new StoreClient(kubernetes.awaitEndpoints("drained", replicas).getFirst(), BOUND)) {
        client.put("kept", value);
      }
      Kubernetes.await(
          "it is healthy, and tolerates no failure",
          BOUND,
          () ->
              kubernetes
                  .kubectl("get", "kvc", "drained")
                  .matches("(?s).*drained +Healthy +\\d +\\d +0 .*"));
      String node = kubernetes.container("drained-1").node();
      kubernetes.kubectl(
          "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=50s");
      kubernetes.kubectl("uncordon", node);
      try (var client =
          new StoreClient(kubernetes.awaitEndpoints("drained", replicas).getFirst(), BOUND)) {
        assertThat(client.get("kept", false).getKvs(0).getValue().toStringUtf8()).isEqualTo(value);
      }
    }
  }
}
