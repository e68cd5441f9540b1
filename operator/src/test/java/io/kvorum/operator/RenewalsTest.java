package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.plan.Latches;
import io.kvorum.operator.plan.Step;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RenewalsTest {

  private static final ResourceID ONE = new ResourceID("one", "default");
  private static final ResourceID OTHER = new ResourceID("other", "default");
  private static final Latches RENEWS =
      new Latches(
          true,
          "c1",
          3,
          new Latches.Operation(1, Latches.Kind.UPDATE_MEMBER, "one-1", Instant.EPOCH, ""),
          null,
          1);
  private static final Step BEGIN = new Step.SaveLatches(RENEWS, "its template has changed");
  private static final Step REPAIR = new Step.DeleteRecord("other-1", "it left the cluster");

  @Test
  void secondCluster_waitsForTheFirst_andRepairsGoOn() {
    var renewals = new Renewals(1);
    assertThat(renewals.admit(ONE, Latches.NONE, BEGIN)).isEqualTo(BEGIN);
    assertThat(renewals.admit(OTHER, Latches.NONE, BEGIN).reason())
        .contains("StoreCluster default/one", "spec.paused");
    assertThat(renewals.admit(OTHER, Latches.NONE, REPAIR)).isEqualTo(REPAIR);
    assertThat(renewals.admit(ONE, RENEWS, new Step.Wait("it starts")))
        .isInstanceOf(Step.Wait.class);
    renewals.admit(ONE, Latches.NONE, new Step.Done("as desired"));
    assertThat(renewals.admit(OTHER, Latches.NONE, BEGIN)).isEqualTo(BEGIN);
  }

  @Test
  void renewalThatWasUnderWay_whenTheOperatorStarted_goesOn() {
    var renewals = new Renewals(1);
    renewals.admit(OTHER, Latches.NONE, BEGIN);
    assertThat(renewals.admit(ONE, RENEWS, REPAIR)).isEqualTo(REPAIR);
  }

  @Test
  void renewalOfTheOperatorBefore_counts_beforeItsClusterIsLookedAt() {
    var renewals = new Renewals(1);
    renewals.takeOver(() ->
        Stream.of(
            Serialization.unmarshal(
                """
                metadata: {name: one, namespace: default}
                status: {operation: {kind: UpdateMember, target: one-1, startedAt: "2026-01-01T00:00:00Z"}}
                """,
                StoreCluster.class)));

    assertThat(renewals.admit(OTHER, Latches.NONE, BEGIN)).isInstanceOf(Step.Wait.class);
  }

  @Test
  void clusterThatIsPausedInItsRenewal_holdsUpNobody() {
    var renewals = new Renewals(1);
    renewals.admit(ONE, Latches.NONE, BEGIN);
    renewals.admit(ONE, RENEWS, new Step.Done("spec.paused is true"));
    assertThat(renewals.admit(OTHER, Latches.NONE, BEGIN)).isEqualTo(BEGIN);
  }
}
