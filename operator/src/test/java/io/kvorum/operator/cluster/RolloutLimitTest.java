package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.ChangeType;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Step;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RolloutLimitTest {

  private static final ResourceID ONE = new ResourceID("one", "default");
  private static final ResourceID OTHER = new ResourceID("other", "default");
  private static final ClusterRecord ROLLS_OUT =
      ClusterRecord.NONE.begin(ChangeType.UPDATE_MEMBER, "one-1", Instant.EPOCH, "");
  private static final Step BEGIN =
      new Step.UpdateClusterState(ROLLS_OUT, "its template has changed");
  private static final Step REPAIR = new Step.DeleteStoreMember("other-1", "it left the cluster");

  @Test
  void secondCluster_waitsForTheFirst_andRepairsGoOn() {
    var limit = new RolloutLimit(1);
    assertThat(limit.admit(ONE, ClusterRecord.NONE, BEGIN)).isTrue();
    assertThat(limit.ahead(OTHER)).containsExactly("StoreCluster default/one");
    assertThat(limit.admit(OTHER, ClusterRecord.NONE, BEGIN)).isFalse();
    assertThat(limit.admit(OTHER, ClusterRecord.NONE, REPAIR)).isTrue();
    assertThat(limit.admit(ONE, ROLLS_OUT, new Step.Wait("it starts"))).isTrue();
    limit.admit(ONE, ClusterRecord.NONE, new Step.Done("as desired"));
    assertThat(limit.admit(OTHER, ClusterRecord.NONE, BEGIN)).isTrue();
  }

  @Test
  void rolloutThatWasUnderWay_whenTheOperatorStarted_goesOn() {
    var limit = new RolloutLimit(1);
    limit.admit(OTHER, ClusterRecord.NONE, BEGIN);
    assertThat(limit.admit(ONE, ROLLS_OUT, REPAIR)).isTrue();
  }

  @Test
  void rolloutOfTheOperatorBefore_counts_beforeItsClusterIsLookedAt() {
    var limit = new RolloutLimit(1);
    limit.takeOver(() -> Stream.of(ONE));

    assertThat(limit.admit(OTHER, ClusterRecord.NONE, BEGIN)).isFalse();
  }

  @Test
  void clusterThatIsPausedInItsRollout_holdsUpNobody() {
    var limit = new RolloutLimit(1);
    limit.admit(ONE, ClusterRecord.NONE, BEGIN);
    limit.admit(ONE, ROLLS_OUT, new Step.Done("spec.paused is true"));
    assertThat(limit.admit(OTHER, ClusterRecord.NONE, BEGIN)).isTrue();
  }
}
