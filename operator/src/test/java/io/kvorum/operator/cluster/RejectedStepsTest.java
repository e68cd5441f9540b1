package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ObservedState.Rejection;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class RejectedStepsTest {

  private static final Step STEP =
      new Step.DeleteStoreMember("demo-1", "uid", "it left the cluster");
  private static final Step REDIRECT = new Step.RedirectClients("etcd", List.of(), null, "");
  private static final StepOutcome CONFLICT = new StepOutcome.Conflict("it has been modified");

  private final RejectedSteps rejections = new RejectedSteps();

  private Map<Step, Rejection> after(int times, StepOutcome outcome) {
    for (int i = 0; i < times; i++) {
      rejections.record(STEP, outcome, Instant.EPOCH);
    }
    return rejections.at(Instant.EPOCH);
  }

  @Test
  void writeThatKeepsEndingInAConflict_isPassedOver() {
    assertThat(after(4, CONFLICT)).isEmpty();
    assertThat(after(1, new StepOutcome.Applied())).isEmpty();
    assertThat(after(4, CONFLICT)).isEmpty();
    assertThat(after(1, CONFLICT))
        .containsEntry(
            STEP,
            new Rejection("it has been modified", Instant.EPOCH, Instant.EPOCH, false, false));
  }

  @Test
  void startOfARejection_outlastsRetriesAndEdits_untilTheWriteSucceeds() {
    assertThat(rejectAt(0)).isZero();
    rejections.record(new Step.Wait(""), new StepOutcome.Nothing(), Instant.EPOCH);
    assertThat(rejections.at(Instant.ofEpochSecond(30))).isEmpty();
    assertThat(rejectAt(30)).isZero();
    rejections.clear();
    assertThat(rejectAt(60)).isZero();

    rejections.record(STEP, new StepOutcome.Applied(), Instant.ofEpochSecond(90));
    assertThat(rejectAt(120)).isEqualTo(120);
    rejections.record(new Step.Done(""), new StepOutcome.Nothing(), Instant.ofEpochSecond(150));
    assertThat(rejectAt(180)).isEqualTo(180);
    assertThat(rejectAt(10)).as("after the clock was set back").isEqualTo(10);
  }

  /// Rejects the step at this second, and returns the second since which it counts as rejected.
  private long rejectAt(long second) {
    Instant now = Instant.ofEpochSecond(second);
    rejections.record(STEP, new StepOutcome.Rejected("no"), now);
    return Objects.requireNonNull(rejections.at(now).get(STEP)).since().getEpochSecond();
  }

  @Test
  void writeThatIsUndoneAgainAndAgain_isPassedOver() {
    assertThat(after(100, new StepOutcome.Applied())).as("while a cache may lag").isEmpty();
    Instant later = Instant.EPOCH.plusSeconds(30);
    rejections.record(STEP, new StepOutcome.Applied(), later);
    assertThat(rejections.at(later)).containsKey(STEP);
  }

  @Test
  void slowRejections_doNotTakeTurnsAheadOfARepair() {
    after(1, new StepOutcome.Rejected("the webhook timed out"));
    Instant later = Instant.EPOCH.plusSeconds(30);
    rejections.record(new Step.ApplyPeerService(""), new StepOutcome.Rejected("this too"), later);
    assertThat(rejections.at(later)).containsKey(STEP);

    rejections.record(new Step.Wait(""), new StepOutcome.Nothing(), later);
    assertThat(rejections.at(later)).doesNotContainKey(STEP);
  }

  @Test
  void stepThatTheStoreKeepsRefusing_isNotPassedOver() {
    assertThat(after(100, new StepOutcome.NotApplied("the learner is not in sync"))).isEmpty();
  }

  @Test
  void rejectedRecord_isPassedOverWhateverTimeItHolds() {
    Function<Instant, Step> begin =
        now ->
            new Step.UpdateClusterState(
                ClusterRecord.NONE.begin(new Change.Grow("demo-2"), now, "it grows"), "it grows");
    rejections.record(begin.apply(Instant.EPOCH), new StepOutcome.Rejected("quota"), Instant.EPOCH);
    assertThat(rejections.at(Instant.EPOCH)).containsKey(begin.apply(Instant.MAX).identity());
  }

  @Test
  void cacheThatLagsAfterOtherSlowWrites_isNoRejection() {
    rejections.record(
        new Step.ApplyPeerService(""), new StepOutcome.Applied(), Instant.EPOCH.minusSeconds(30));
    assertThat(after(20, new StepOutcome.Applied())).isEmpty();
  }

  @Test
  void urgentStep_isRetriedSoon_butOnlyAfterAnotherStep() {
    for (int i = 0; i < 5; i++) {
      rejections.recordUrgent(REDIRECT, CONFLICT, Instant.EPOCH);
    }
    for (int second = 1; second < 4; second++) {
      Instant now = Instant.EPOCH.plusSeconds(second);
      assertThat(rejections.at(now)).containsKey(REDIRECT);
      rejections.record(STEP, new StepOutcome.Applied(), now);
      assertThat(rejections.at(now)).isEmpty();
      rejections.recordUrgent(REDIRECT, CONFLICT, now);
    }
  }

  @Test
  void urgentStepThatKeepsFailing_hidesNoWriteThatIsUndone() {
    Instant now = Instant.EPOCH;
    for (int second = 0; second <= 30; second++) {
      now = now.plusSeconds(1);
      rejections.recordUrgent(REDIRECT, CONFLICT, now);
      rejections.record(STEP, new StepOutcome.Applied(), now);
    }
    assertThat(rejections.at(now)).containsKey(STEP);
  }

  @Test
  void stepThatThrows_endsThePass_unlessItIsUrgent() {
    Supplier<StepOutcome> failing =
        () -> {
          throw new IllegalStateException("no answer");
        };
    for (int i = 0; i < 5; i++) {
      rejections.attempt(REDIRECT, true, failing, () -> Instant.EPOCH);
      assertThatThrownBy(() -> rejections.attempt(STEP, false, failing, () -> Instant.EPOCH))
          .hasMessage("no answer");
    }
    assertThat(rejections.at(Instant.EPOCH)).containsOnlyKeys(REDIRECT, STEP);
    assertThat(rejections.at(Instant.EPOCH.plusSeconds(1))).containsOnlyKeys(STEP);
  }
}
