package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.status.ErrorStatus;
import io.kvorum.operator.cluster.status.StatusBuilder;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/// After a rollback, the operator meets a status with values that only a later one knows.
final class LaterStatusTest {
  private static final Finding FAILURE = new Finding(Reason.RECONCILE_ERROR, "it has format 2");

  private final StoreCluster cluster =
      KubernetesClients.serialization()
          .unmarshal(
              """
              metadata: {name: demo, generation: 1}
              status:
                warnings: [{reason: Later, message: new}, {reason: Throttled, message: slow}]
                members: [{name: demo-1, role: Leader}, {name: demo-2, role: Later}]
                change: {type: Later, member: demo-2, cause: why, message: what}
              """,
              StoreCluster.class);

  private final StoreClusterStatus stale = ErrorStatus.of(cluster, FAILURE, Instant.EPOCH);

  /// The API server would reject the whole status.
  @Test
  void staleStatus_hasNoPartWithoutItsRequiredValue() {
    assertThat(stale.warnings()).containsExactly(new Finding(Reason.THROTTLED, "slow"));
    assertThat(stale.members())
        .extracting(MemberStatus::role)
        .containsExactly(MemberStatus.Role.LEADER, MemberStatus.Role.NONE);
    assertThat(stale.change()).isNull();
  }

  @Test
  void newProblem_getsItsEvent() {
    assertThat(StatusBuilder.news(cluster.getStatus(), stale)).containsExactly(FAILURE);
  }
}
