package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.crds.ChangeType;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class RejectedStepsTest {

  private static final Step STEP =
      new Step.DeleteStoreMember("demo-1", "uid", "it left the cluster");
  private static final Step REDIRECT = new Step.RedirectClients("etcd", List.of(), null, "");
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
    assertThat(after(1, new StepOutcome.Applied())).isEmpty();
    assertThat(after(4, CONFLICT)).isEmpty();
    assertThat(after(1, CONFLICT)).containsEntry(STEP, "it has been modified");
  }

  @Test
  void writeThatIsUndoneAgainAndAgain_isPassedOver() {
    assertThat(after(100, new StepOutcome.Applied())).as("while a cache may lag").isEmpty();
    Instant later = Instant.EPOCH.plusSeconds(30);
    refusals.record(STEP, new StepOutcome.Applied(), later);
    assertThat(refusals.at(later)).containsKey(STEP);
  }

  @Test
  void slowRejections_doNotTakeTurnsAheadOfARepair() {
    after(1, new StepOutcome.Refused("the webhook timed out"));
    Instant later = Instant.EPOCH.plusSeconds(30);
    refusals.record(new Step.ApplyPeerService(""), new StepOutcome.Refused("this too"), later);
    assertThat(refusals.at(later)).containsKey(STEP);

    refusals.record(new Step.Wait(""), new StepOutcome.Nothing(), later);
    assertThat(refusals.at(later)).doesNotContainKey(STEP);
  }

  @Test
  void whatTheStoreDoesNotMakeYet_isTriedOn() {
    assertThat(after(100, new StepOutcome.NotApplied("the learner is not in sync"))).isEmpty();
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

  @Test
  void cacheThatLagsAfterOtherSlowWrites_isNoRejection() {
    refusals.record(
        new Step.ApplyPeerService(""), new StepOutcome.Applied(), Instant.EPOCH.minusSeconds(30));
    assertThat(after(20, new StepOutcome.Applied())).isEmpty();
  }

  @Test
  void urgentStep_isRetriedSoon_butOnlyAfterAnotherStep() {
    for (int i = 0; i < 5; i++) {
      refusals.recordUrgent(REDIRECT, CONFLICT, Instant.EPOCH);
    }
    for (int second = 1; second < 4; second++) {
      Instant now = Instant.EPOCH.plusSeconds(second);
      assertThat(refusals.at(now)).containsKey(REDIRECT);
      refusals.record(STEP, new StepOutcome.Applied(), now);
      assertThat(refusals.at(now)).isEmpty();
      refusals.recordUrgent(REDIRECT, CONFLICT, now);
    }
  }

  @Test
  void urgentStepThatKeepsFailing_hidesNoWriteThatIsUndone() {
    Instant now = Instant.EPOCH;
    for (int second = 0; second <= 30; second++) {
      now = now.plusSeconds(1);
      refusals.recordUrgent(REDIRECT, CONFLICT, now);
      refusals.record(STEP, new StepOutcome.Applied(), now);
    }
    assertThat(refusals.at(now)).containsKey(STEP);
  }

  @Test
  void stepThatThrows_endsThePass_unlessItIsUrgent() {
    Supplier<StepOutcome> failing =
        () -> {
          throw new IllegalStateException("no answer");
        };
    for (int i = 0; i < 5; i++) {
      refusals.attempt(REDIRECT, true, failing, () -> Instant.EPOCH);
      assertThatThrownBy(() -> refusals.attempt(STEP, false, failing, () -> Instant.EPOCH))
          .hasMessage("no answer");
    }
    assertThat(refusals.at(Instant.EPOCH)).containsOnlyKeys(REDIRECT, STEP);
    assertThat(refusals.at(Instant.EPOCH.plusSeconds(1))).containsOnlyKeys(STEP);
  }
}
