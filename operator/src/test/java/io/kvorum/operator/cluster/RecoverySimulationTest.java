package io.kvorum.operator.cluster;

import static io.kvorum.operator.cluster.PlannerSimulationTest.sound;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.Seeds;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Seeded simulations of restores, recoveries and suspensions, and the planted bugs that they find.
final class RecoverySimulationTest {

  private static final int SEEDS_FOR_A_BUG = 300;

  @Test
  void blockedRecovery_letsTheOldMembersReturn() {
    run(RecoveryScenario::blockedRecovery);
  }

  @Test
  void jobThatHasLostItsRecordAndItsVolume_isDeleted() {
    run(RecoveryScenario::loseStateAndVolumeOfJob);
  }

  @Test
  void deletedClaim_keepsItsCrashLoopingPod() {
    run(RecoveryScenario::recoverBesideDeletedClaim);
  }

  @Test
  void restore_thatIsSlow_yieldsToANewFailure() {
    run(RecoveryScenario::loseMemberBesideSlowJob);
  }

  @Test
  void restore_thatIsSlow_outlastsAnEarlierFailure() {
    run(RecoveryScenario::restoreSlowlyAfterLoss);
  }

  @Test
  void restore_whosePodNeverStarts_letsTheOldMembersReturn() {
    run(RecoveryScenario::restoreToGatedPod);
  }

  @Test
  void restore_thatCannotBeCleanedUp_delaysNoReplacement() {
    run(RecoveryScenario::loseMemberBesideRejectedUndo);
  }

  @Test
  void restore_whoseEndIsRejected_repairsTheNewMember() {
    run(RecoveryScenario::losePodBesideRejectedSwitch);
  }

  @ParameterizedTest
  @ValueSource(classes = {Step.CreateVolume.class, Step.AddLearner.class, Step.Promote.class})
  void restore_thatIsSlow_yieldsToTheReplacementThatItInterrupted(Class<? extends Step> next) {
    run(scenario -> scenario.restoreSlowlyBefore(next));
  }

  @ParameterizedTest
  @EnumSource(names = {"STOPPING", "STARTING"})
  void restore_thatCannotBeRecorded_letsTheOldMembersReturn(RecoveryRecord.Stage stage) {
    run(scenario -> scenario.restoreWithUnwritableState(stage));
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        Step.DeleteStoreMember.class,
        Step.RetireVolume.class,
        Step.CreateStoreMember.class,
        Step.UpdateMemberState.class,
        Step.FencePod.class
      })
  void restore_thatCouldNotEndItsSwitch_isUndoneBeforeIt(Class<? extends Step> write) {
    run(scenario -> scenario.restoreWithRejected(write));
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        Step.DeleteStoreMember.class,
        Step.RetireVolume.class,
        Step.CreateStoreMember.class,
        Step.UpdateMemberState.class
      })
  void restore_thatCouldNotEndItsSwitchAfterTheDryRun_goesOnOnceItCan(Class<? extends Step> write) {
    run(scenario -> scenario.switchWithRejected(write));
  }

  @ParameterizedTest
  @CsvSource({"true,false", "false,false", "true,true"})
  void restore_beforeTheIdIsKnown_mustNameItToo(boolean adopts, boolean namesIt) {
    run(scenario -> scenario.restoreBeforeTheIdIsKnown(adopts, namesIt));
  }

  static List<Arguments> deletions() {
    return Seeds.sample(
        List.of(
            Arguments.of(true, RecoveryScenario.BackupOf.NOT_USED),
            Arguments.of(false, RecoveryScenario.BackupOf.NOBODY),
            Arguments.of(true, RecoveryScenario.BackupOf.OLD_CLUSTER),
            Arguments.of(false, RecoveryScenario.BackupOf.NEW_CLUSTER)));
  }

  @ParameterizedTest
  @MethodSource("deletions")
  void clusterDeletedDuringTheSwitch_returnsWholeOrWaits(
      boolean inPlace, RecoveryScenario.BackupOf backupOf) {
    int steps = 0;
    while (new RecoveryScenario(new SplittableRandom(steps), PlannerSimulationTest::sound)
        .deleteDuringSwitch(inPlace, steps, backupOf)) {
      assertThat(steps++).as("the steps of a switch").isLessThan(30);
    }
  }

  @ParameterizedTest
  @EnumSource
  void restore_withASmallJob_putsTheVolumeWhereAMemberFits(RecoveryScenario.Nodes nodes) {
    run(scenario -> scenario.restoreWithSmallJob(nodes));
  }

  @Test
  void bootstrap_withASmallJob_putsTheVolumeWhereAMemberFits() {
    run(RecoveryScenario::bootstrapWithSmallJob);
  }

  @ParameterizedTest
  @EnumSource
  void restore_thatLosesItsRoom_letsTheOldMembersServe(RecoveryScenario.Loss loss) {
    run(scenario -> scenario.loseRoomDuringRestore(loss));
  }

  @Test
  void restore_thatLosesItsRoomAtTheLastMoment_isSoonUndone() {
    run(RecoveryScenario::loseRoomDuringStop);
  }

  @Test
  void jobThatIgnoresTheMembersRules_isFound() {
    for (Consumer<RecoveryScenario> story :
        List.<Consumer<RecoveryScenario>>of(
            RecoveryScenario::bootstrapWithSmallJob,
            scenario -> scenario.restoreWithSmallJob(RecoveryScenario.Nodes.SMALL_SPARES))) {
      var scenario = new RecoveryScenario(new SplittableRandom(1), PlannerSimulationTest::sound);
      scenario.plantJobsThatIgnoreMembers();
      assertThatThrownBy(() -> story.accept(scenario)).hasMessageContaining("without room");
    }
  }

  @Test
  void newVolumeLostDuringTheSwitch_isNotCreatedEmpty() {
    run(RecoveryScenario::loseNewVolumeDuringSwitch);
  }

  @Test
  void recovery_outlastsFailedReads() {
    run(RecoveryScenario::recoverWithFailedReads);
  }

  private static void run(Consumer<RecoveryScenario> scenario) {
    Seeds.forEach(
        2, random -> scenario.accept(new RecoveryScenario(random, PlannerSimulationTest::sound)));
  }

  /// `sign` is a part of the violation that the bug must cause.
  private record Bug(
      String name,
      Consumer<RecoveryScenario> scenario,
      BiFunction<DesiredState, ObservedState, Step> planner,
      String sign) {}

  @TestFactory
  @Tag("slow")
  Stream<DynamicTest> plantedBugsAreFound() {
    return Stream.of(
            new Bug(
                "a restore ends with its spec",
                RecoveryScenario::restore,
                RecoverySimulationTest::forgetsRestore,
                "an empty cluster"),
            new Bug(
                "the old members are not stopped",
                RecoveryScenario::recover,
                RecoverySimulationTest::leavesPodsRunning,
                "the Pods beside"),
            new Bug(
                "a quorum that returns is not noticed",
                RecoveryScenario::recover,
                RecoverySimulationTest::deaf,
                "a quorum answers"),
            new Bug(
                "old volumes are cleaned up",
                RecoveryScenario::recover,
                RecoverySimulationTest::cleansUp,
                "an old volume is deleted"),
            new Bug(
                "the room of a Job counts for ever",
                scenario ->
                    scenario.loseRoomDuringRestore(
                        RecoveryScenario.Loss.TAKEN_WHILE_OPERATOR_IS_DOWN),
                RecoverySimulationTest::trustsOldRoom,
                "without room"),
            new Bug(
                "a suspended member counts as failed",
                RecoveryScenario::suspend,
                RecoverySimulationTest::replacesSuspended,
                "a suspended member"))
        .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> assertFound(bug)));
  }

  private static void assertFound(Bug bug) {
    for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
      try {
        bug.scenario().accept(new RecoveryScenario(new SplittableRandom(seed), bug.planner()));
      } catch (AssertionError found) {
        if (String.valueOf(found.getMessage()).contains(bug.sign())) {
          // It is the bug that was found only if the same world is passed without it.
          bug.scenario()
              .accept(
                  new RecoveryScenario(new SplittableRandom(seed), PlannerSimulationTest::sound));
          return;
        }
      }
    }
    fail("%d seeds did not find it", SEEDS_FOR_A_BUG);
  }

  private static Step forgetsRestore(DesiredState desired, ObservedState o) {
    ClusterRecord r = o.clusterRecord();
    ClusterRecord forgot = r.withOrigin(DataOrigin.NONE);
    return sound(
        desired,
        desired.restore() == null
            ? PlannerSimulationTest.with(o, o.members(), forgot, o.membership())
            : o);
  }

  private static Step leavesPodsRunning(DesiredState desired, ObservedState o) {
    return sound(
        desired,
        o.clusterRecord().origin().recovery() == null
            ? o
            : BuggyPlanners.withMembers(o, m -> withPod(m, new PodState.Absent())));
  }

  private static Step deaf(DesiredState desired, ObservedState o) {
    if (o.clusterRecord().origin().recovery() == null) {
      return sound(desired, o);
    }
    List<ObservedMember> down =
        o.members().stream()
            .map(m -> PlannerSimulationTest.with(m, new MemberHealth.Silent("not asked")))
            .toList();
    ObservedState neverSeen =
        PlannerSimulationTest.with(
            o, down, o.clusterRecord(), new ReadResult.Unknown<>("not asked"));
    return sound(desired, BuggyPlanners.withPods(neverSeen, RecoverySimulationTest::unready));
  }

  private static PodState.Present unready(PodState.Present p) {
    return new PodState.Present(
        p.uid(),
        p.terminating(),
        p.phase(),
        false,
        p.template(),
        p.role(),
        p.node(),
        p.problem(),
        p.restarts(),
        p.exitCode(),
        p.initialPeerUrls(),
        p.placement());
  }

  private static Step trustsOldRoom(DesiredState desired, ObservedState o) {
    RecoveryRecord recovery = o.clusterRecord().origin().recovery();
    return recovery != null
            && recovery.copiesInPlace()
            && o.recovery().job() instanceof RestoreJobState.Succeeded done
        ? new Step.UpdateClusterState(
            o.clusterRecord().recovering(recovery.copied(done.data(), 0)), "hasty")
        : sound(desired, o);
  }

  private static Step cleansUp(DesiredState desired, ObservedState o) {
    Step step = sound(desired, o);
    return step instanceof Step.RetireVolume
        ? new Step.DeleteVolume(step.member(), "", "tidy")
        : step;
  }

  private static Step replacesSuspended(DesiredState desired, ObservedState o) {
    var s = new Situation(desired, o);
    return s.ownVoters().stream()
        .filter(
            listed -> listed.member() != null && listed.member().isSuspended() && s.mayLose(listed))
        .findFirst()
        .<Step>map(listed ->
            new Step.RemoveMember(
                listed.name(), listed.entry().id(), RemovalCause.REPLACED, "hasty"))
        .orElseGet(() -> sound(desired, o));
  }

  private static ObservedMember withPod(ObservedMember m, PodState pod) {
    return new ObservedMember(
        m.name(),
        m.uid(),
        m.serial(),
        m.seed(),
        m.createdAt(),
        m.record(),
        pod,
        m.volume(),
        m.health());
  }
}
