package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Runs the operator with upstream etcd members, to show that it needs no Kvorum-only feature.
@ExtendWith(SharedKubernetes.class)
@AnyKubernetes
@Tag("kubernetes")
final class UpstreamEtcdIT {

  private static final String MANIFEST =
      """
      apiVersion: kvorum.io/v1beta1
      kind: StoreCluster
      metadata:
        name: stock
      spec:
        replicas: 1
        engine: Etcd
        version: v3.6.18
        image:
          repository: quay.io/coreos/etcd
          command: ["etcd"]
        tls: {client: {source: None}}
        storage:
          size: 1Gi
      """;

  @AfterEach
  void deleteClusters(Kubernetes kubernetes) {
    kubernetes.kubectl("delete", "kvc", "stock", "--ignore-not-found");
  }

  @Test
  void upstreamCluster_underLoad_isFormedScaledAndHealed(Kubernetes kubernetes) throws Exception {
    kubernetes.needsUpstreamEtcd();
    try (var cluster = new ClusterFixture(kubernetes, "stock", 1, MANIFEST)) {
      cluster.act("scale 1 to 3", 3, () -> cluster.scale(3));
      assertThat(cluster.members()).containsExactly("stock-1", "stock-2", "stock-3");
      cluster.act("kill -9 the leader", 3, () -> cluster.killProcess(cluster.leader()));
      cluster.act("delete Pod and volume", 3, () -> cluster.deletePodAndVolume(cluster.follower()));
      cluster.act("scale 3 to 1", 1, () -> cluster.scale(1));
      cluster.checkHistory();
    }
  }
}
