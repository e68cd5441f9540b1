package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The operator's main job, short enough for the gate: real members scale from 3 to 5 to 3, and one
/// is replaced, while clients write. [LifecycleIT] and [PlatformDayIT] add faults.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class ScalingIT {

  @Test
  void cluster_underLoad_growsShrinksAndReplacesAMember(Kubernetes kubernetes) throws Exception {
    String manifest =
        """
        apiVersion: kvorum.io/v1beta1
        kind: StoreCluster
        metadata: {name: demo}
        spec: {replicas: 3, tls: {client: {source: None}}}
        """;
    try (var cluster = new ClusterFixture(kubernetes, "demo", 3, manifest)) {
      cluster.act("scale 3 to 5", 5, () -> cluster.scale(5));
      List<String> five = cluster.members();
      cluster.act("scale 5 to 3", 3, () -> cluster.scale(3));
      assertThat(five).containsAll(cluster.members());

      String leader = cluster.leader();
      cluster.act("lose the leader's volume", 3, () -> cluster.deletePodAndVolume(leader));
      assertThat(cluster.members()).contains("demo-6").doesNotContain(leader);
      cluster.checkHistory();
    }
  }
}
