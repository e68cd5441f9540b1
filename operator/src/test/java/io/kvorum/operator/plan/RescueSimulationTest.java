package io.kvorum.operator.plan;

import static io.kvorum.operator.plan.PlannerSimulationTest.sound;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.testkit.Seeds;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// Seeded simulations of restores, recoveries and holds, and the planted bugs that they find.
final class RescueSimulationTest {

  private static final int SEEDS = 12;
  private static final int SEEDS_FOR_A_BUG = 300;

  @Test
  void restore_endsInAWholeClusterWithTheData() {
    Seeds.forEach(
        SEEDS, random -> new RescueScenario(random, PlannerSimulationTest::sound).restore());
  }

  @Test
  void lostQuorum_endsInOneWholeCluster() {
    Seeds.forEach(
        SEEDS, random -> new RescueScenario(random, PlannerSimulationTest::sound).recover());
  }

  @Test
  void heldMember_staysAMember() {
    Seeds.forEach(SEEDS, random -> new RescueScenario(random, PlannerSimulationTest::sound).hold());
  }

  /// It found a released Pod on a lost node that kept its member from being replaced.
  @Test
  void rareHold_ends() {
    new RescueScenario(new SplittableRandom(332), PlannerSimulationTest::sound).hold();
  }

  /// `sign` is a part of the violation that the bug must cause.
  private record Bug(
      String name,
      Consumer<RescueScenario> scenario,
      BiFunction<DesiredState, ObservedState, Step> planner,
      String sign) {}

  @TestFactory
  Stream<DynamicTest> plantedBugsAreFound() {
    return Stream.of(
            new Bug(
                "a restore ends with its spec",
                RescueScenario::restore,
                RescueSimulationTest::forgetsRestore,
                "an empty cluster"),
            new Bug(
                "the old members are not stopped",
                RescueScenario::recover,
                RescueSimulationTest::leavesPodsRunning,
                "the Pods beside"),
            new Bug(
                "a quorum that returns is not noticed",
                RescueScenario::recover,
                RescueSimulationTest::deaf,
                "a quorum answers"),
            new Bug(
                "old volumes are cleaned up",
                RescueScenario::recover,
                RescueSimulationTest::cleansUp,
                "an old volume is deleted"),
            new Bug(
                "a held member counts as failed",
                RescueScenario::hold,
                RescueSimulationTest::replacesHeld,
                "a held member"))
        .map(bug -> DynamicTest.dynamicTest(bug.name(), () -> assertFound(bug)));
  }

  private static void assertFound(Bug bug) {
    for (int seed = 1; seed <= SEEDS_FOR_A_BUG; seed++) {
      try {
        bug.scenario().accept(new RescueScenario(new SplittableRandom(seed), bug.planner()));
      } catch (AssertionError found) {
        if (String.valueOf(found.getMessage()).contains(bug.sign())) {
          // It is the bug that was found only if the same world is passed without it.
          bug.scenario()
              .accept(new RescueScenario(new SplittableRandom(seed), PlannerSimulationTest::sound));
          return;
        }
      }
    }
    fail("%d seeds did not find it", SEEDS_FOR_A_BUG);
  }

  private static Step forgetsRestore(DesiredState desired, ObservedState o) {
    ClusterRecord r = o.clusterRecord();
    var forgot =
        new ClusterRecord(
            r.bootstrapped(),
            r.clusterId(),
            r.lastSerial(),
            r.operation(),
            r.lastReplacement(),
            r.lastOperationId(),
            DataOrigin.NONE);
    return sound(
        desired,
        desired.restore().isEmpty()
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
    ObservedState unheard =
        PlannerSimulationTest.with(
            o, down, o.clusterRecord(), new ReadResult.Unknown<>("not asked"));
    return sound(desired, BuggyPlanners.withPods(unheard, RescueSimulationTest::unready));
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
        p.trouble(),
        p.restarts(),
        p.exitCode(),
        p.initialPeerUrls(),
        p.zone());
  }

  private static Step cleansUp(DesiredState desired, ObservedState o) {
    Step step = sound(desired, o);
    return step instanceof Step.RetireVolume
        ? new Step.DeleteVolume(step.member(), "", "tidy")
        : step;
  }

  private static Step replacesHeld(DesiredState desired, ObservedState o) {
    var s = new Situation(desired, o);
    return s.ownVoters().stream()
        .filter(listed -> listed.member() != null && listed.member().isHeld() && s.mayLose(listed))
        .findFirst()
        .<Step>map(listed -> new Step.RemoveMember(listed.name(), listed.entry().id(), "hasty"))
        .orElseGet(() -> sound(desired, o));
  }

  private static ObservedMember withPod(ObservedMember m, PodState pod) {
    return new ObservedMember(
        m.name(), m.serial(), m.seed(), m.createdAt(), m.record(), pod, m.volume(), m.health());
  }
}
