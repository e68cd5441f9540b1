package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Volumes that follow their Pods to any node, as a cloud's disks do.
@Disruptive
@Tag("kubernetes")
final class NetworkVolumeIT {

  private static final String MANIFEST =
      """
      apiVersion: storage.k8s.io/v1
      kind: StorageClass
      metadata: {name: network}
      provisioner: kvorum.io/local-path
      volumeBindingMode: Immediate
      ---
      apiVersion: kvorum.io/v1beta1
      kind: StoreCluster
      metadata: {name: cloud}
      spec: {replicas: 3, tls: {client: {source: None}}, storage: {storageClassName: network}}
      """;

  @Test
  void member_whoseNodeIsDeleted_movesWithItsData(Kubernetes kubernetes) throws Exception {
    try (var cluster = new ClusterFixture(kubernetes, "cloud", 3, MANIFEST)) {
      String member =
          cluster.members().stream()
              .filter(
                  each -> !kubernetes.container(each).node().equals(kubernetes.nodeOfOperator()))
              .findFirst()
              .orElseThrow();
      Kubernetes.Container lost = kubernetes.container(member);

      cluster.act(
          "delete a node",
          3,
          () -> {
            kubernetes.kubectl("delete", "node", lost.node());
            kubernetes.awaitCondition("cloud", "Degraded", "its node is gone");
            Kubernetes.await(
                member + " runs on another node",
                ClusterFixture.SETTLES,
                () -> !List.of("", lost.node()).contains(kubernetes.container(member).node()));
          });

      assertThat(cluster.members()).containsExactly("cloud-1", "cloud-2", "cloud-3");
      cluster.checkHistory();
    }
  }
}
