package io.kvorum.operator.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.DataOrigin;
import io.kvorum.operator.plan.Step;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RollingRestartLimitTest {

  private static final ResourceID ONE = new ResourceID("one", "default");
  private static final ResourceID OTHER = new ResourceID("other", "default");
  private static final ClusterRecord RENEWS =
      new ClusterRecord(
          true,
          "c1",
          3,
          new ClusterRecord.Operation(
              1, ClusterRecord.Kind.UPDATE_MEMBER, "one-1", Instant.EPOCH, ""),
          null,
          1,
          DataOrigin.NONE);
  private static final Step BEGIN = new Step.SaveClusterRecord(RENEWS, "its template has changed");
  private static final Step REPAIR = new Step.DeleteRecord("other-1", "it left the cluster");

  @Test
  void secondCluster_waitsForTheFirst_andRepairsGoOn() {
    var renewals = new RollingRestartLimit(1);
    assertThat(renewals.admit(ONE, ClusterRecord.NONE, BEGIN)).isEqualTo(BEGIN);
    assertThat(renewals.admit(OTHER, ClusterRecord.NONE, BEGIN).reason())
        .contains("StoreCluster default/one", "spec.paused");
    assertThat(renewals.admit(OTHER, ClusterRecord.NONE, REPAIR)).isEqualTo(REPAIR);
    assertThat(renewals.admit(ONE, RENEWS, new Step.Wait("it starts")))
        .isInstanceOf(Step.Wait.class);
    renewals.admit(ONE, ClusterRecord.NONE, new Step.Done("as desired"));
    assertThat(renewals.admit(OTHER, ClusterRecord.NONE, BEGIN)).isEqualTo(BEGIN);
  }

  @Test
  void renewalThatWasUnderWay_whenTheOperatorStarted_goesOn() {
    var renewals = new RollingRestartLimit(1);
    renewals.admit(OTHER, ClusterRecord.NONE, BEGIN);
    assertThat(renewals.admit(ONE, RENEWS, REPAIR)).isEqualTo(REPAIR);
  }

  @Test
  void renewalOfTheOperatorBefore_counts_beforeItsClusterIsLookedAt() {
    var renewals = new RollingRestartLimit(1);
    renewals.takeOver(() ->
        Stream.of(
            Serialization.unmarshal(
                """
                metadata: {name: one, namespace: default}
                status: {operation: {kind: UpdateMember, target: one-1, startedAt: "2026-01-01T00:00:00Z"}}
                """,
                StoreCluster.class)));

    assertThat(renewals.admit(OTHER, ClusterRecord.NONE, BEGIN)).isInstanceOf(Step.Wait.class);
  }

  @Test
  void clusterThatIsPausedInItsRenewal_holdsUpNobody() {
    var renewals = new RollingRestartLimit(1);
    renewals.admit(ONE, ClusterRecord.NONE, BEGIN);
    renewals.admit(ONE, RENEWS, new Step.Done("spec.paused is true"));
    assertThat(renewals.admit(OTHER, ClusterRecord.NONE, BEGIN)).isEqualTo(BEGIN);
  }
}
