package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The main scenario: a cluster is created, used, scaled, damaged and repaired while clients write
/// through all its members. No acknowledged write is lost, and the history is linearizable.
@AnyKubernetes
@Disruptive
@Tag("kubernetes")
final class LifecycleIT {

  private static final String MANIFEST =
      """
      apiVersion: kvorum.io/v1beta1
      kind: StoreCluster
      metadata:
        name: demo
      spec:
        replicas: 1
        tls: {client: {source: None}}
        storage:
          size: 1Gi
      """;

  @Test
  void cluster_underLoad_survivesScalingAndLosses(Kubernetes kubernetes) throws Exception {
    try (var cluster = new ClusterFixture(kubernetes, "demo", 1, MANIFEST)) {
      cluster.act("scale 1 to 3", 3, () -> cluster.scale(3));
      assertThat(cluster.members()).containsExactly("demo-1", "demo-2", "demo-3");

      cluster.act(
          "scale 3 to 5, reversed midway",
          3,
          () -> {
            cluster.beginToScale(5);
            cluster.scale(3);
          });
      cluster.act(
          "scale 3 to 5, the operator killed midway",
          5,
          () -> {
            cluster.beginToScale(5);
            kubernetes.killOperator();
          });

      cluster.act("delete a Pod", 5, () -> cluster.deletePod(cluster.follower()));
      cluster.act("kill -9 the leader", 5, () -> cluster.killProcess(cluster.leader()));
      cluster.act("delete Pod and volume", 5, () -> cluster.deletePodAndVolume(cluster.follower()));

      if (kubernetes.canPowerOff()) {
        cluster.act(
            "lose the nodes of two members",
            5,
            () -> {
              cluster.replaceSoon();
              cluster.deleteNodesOfAMinority();
            });
      }

      List<String> five = cluster.members();
      cluster.act("scale 5 to 3", 3, () -> cluster.scale(3));
      assertThat(five).containsAll(cluster.members());
      String leader = cluster.leader();
      cluster.act(
          "replace the leader on request, the operator killed midway",
          3,
          () -> replace(kubernetes, leader));
      assertThat(cluster.members()).doesNotContain(leader);
      cluster.act("scale 3 to 1", 1, () -> cluster.scale(1));
      cluster.checkHistory();
      assertThat(kubernetes.kubectl("get", "events", "--field-selector=reason=VolumeDeleted"))
          .as("scaling in is no trouble")
          .doesNotContain(five.stream().map(name -> name + " ").toList());
      assertThat(kubernetes.kubectl("logs", cluster.leader())).doesNotContain("Failed to resolve");
    }
  }

  private static void replace(Kubernetes kubernetes, String member) {
    kubernetes.apply(
        """
        apiVersion: kvorum.io/v1beta1
        kind: StoreOperation
        metadata: {name: replace}
        spec: {clusterRef: {name: demo}, type: ReplaceMember, replaceMember: {member: %s}}
        """
            .formatted(member));
    String path =
        "/apis/kvorum.io/v1beta1/namespaces/%s/storeoperations/replace"
            .formatted(kubernetes.namespace());
    Kubernetes.await(
        "it is begun", ClusterFixture.SETTLES, () -> kubernetes.get(path).has("status"));
    kubernetes.killOperator();
    Kubernetes.await(
        "it has succeeded",
        ClusterFixture.SETTLES,
        () -> kubernetes.get(path).at("/status/phase").asText().equals("Succeeded"));
  }
}
