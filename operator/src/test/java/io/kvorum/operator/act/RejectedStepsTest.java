package io.kvorum.operator.act;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.plan.Step;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RejectedStepsTest {

  private static final Step STEP = new Step.DeleteRecord("demo-1", "it left the cluster");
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
}
