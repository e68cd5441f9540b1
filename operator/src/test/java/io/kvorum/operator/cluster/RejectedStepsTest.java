package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.ChangeType;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import java.time.Instant;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

final class RejectedStepsTest {

  private static final Step STEP =
      new Step.DeleteStoreMember("demo-1", "uid", "it left the cluster");
  private static final StepOutcome CONFLICT = new StepOutcome.Conflict("it has been modified");

  private final RejectedSteps refusals = new RejectedSteps();

  private Map<Step, String> after(int times, StepOutcome outcome) {
    for (int i = 0; i < times; i++) {
      refusals.record(STEP, outcome, Instant.EPOCH);
    }
    return refusals.at(Instant.EPOCH);
  }

  @Test
  void writeThatKeepsEndingInAConflict_isPassedOver() {
    assertThat(after(4, CONFLICT)).isEmpty();
    assertThat(after(1, new StepOutcome.Made())).isEmpty();
    assertThat(after(4, CONFLICT)).isEmpty();
    assertThat(after(1, CONFLICT)).containsEntry(STEP, "it has been modified");
  }

  @Test
  void whatTheStoreDoesNotMakeYet_isTriedOn() {
    assertThat(after(100, new StepOutcome.NotMade("the learner is not in sync"))).isEmpty();
  }

  @Test
  void refusedRecord_isPassedOverWhateverTimeItHolds() {
    Function<Instant, Step> begin =
        now ->
            new Step.UpdateClusterState(
                ClusterRecord.NONE.begin(ChangeType.ADD_MEMBER, "demo-2", now, "it grows"),
                "it grows");
    refusals.record(begin.apply(Instant.EPOCH), new StepOutcome.Refused("quota"), Instant.EPOCH);
    assertThat(refusals.at(Instant.EPOCH)).containsKey(begin.apply(Instant.MAX).identity());
  }
}
