package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.CutOverRisk;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperationSpec.Fence;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.Demo;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.ObservedStandby.Reimport;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.standby.StandbyHealthRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class CutOverSimulationTest {
  private final CutOverSimulation sim = new CutOverSimulation();

  private String cutOverUntil(Phase phase) {
    String name = sim.cutOver(Fence.ALARM, true);
    sim.runUntil(() -> sim.record.getPhase() == phase);
    return name;
  }

  /// Its copy does not count, so only the standby's record shows that the operation was admitted.
  @Test
  void cutOver_succeeds_wheneverItLosesItsStatus() {
    for (int rounds = 1; ; rounds++) {
      var wiped = new CutOverSimulation();
      String name = wiped.cutOver(Fence.ALARM, true);
      for (int round = 0; round < rounds; round++) {
        wiped.round();
      }
      if (wiped.progress(name).phase().isFinal()) {
        return;
      }
      wiped.wipeStatus(name);

      assertThat(wiped.awaitEnd(name)).as("after %d rounds", rounds).startsWith("Succeeded");
      assertThat(wiped.redirected && wiped.scaledDown).isTrue();
    }
  }

  @Test
  void agentsOnLostNodes_areReplacedUnderTheFence() {
    String name = cutOverUntil(Phase.FENCED);
    sim.loseAgent(0);
    sim.loseAgent(1);
    sim.run(15);
    assertThat(sim.progress(name).phase().isFinal()).isTrue();
  }

  @Test
  void hibernation_waitsUntilAQuorumHasLiftedTheFence() {
    var _ = cutOverUntil(Phase.FENCED);
    sim.world.kubernetes.pods.keySet().removeAll(List.of("demo-1", "demo-2"));
    sim.world.scale(0);
    sim.runUntil(sim.world.kubernetes.pods::isEmpty);
    assertThat(sim.fenced).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void hibernation_waitsForTheFenceOfADeletedOperation(boolean keepsVolumes) {
    sim.world.follow(keepsVolumes, List.of());
    var _ = cutOverUntil(Phase.FENCED);
    sim.operations.clear();
    sim.agents.removeIf(_ -> keepsVolumes);
    sim.world.kubernetes.pods.keySet().removeAll(List.of("demo-1", "demo-2"));
    sim.world.scale(0);
    sim.runUntil(sim.world.kubernetes.pods::isEmpty);
    assertThat(sim.fenced).isFalse();
  }

  @Test
  void hibernation_stopsNoLearnerUnderTheFence() {
    var _ = cutOverUntil(Phase.FENCED);
    sim.agents.clear();
    sim.agentsFit = false;
    sim.world.scale(5);
    sim.runUntil(() -> sim.world.runs("demo-4"));
    sim.world.scale(0);
    sim.run(10);
    assertThat(sim.fenced).isTrue();
    assertThat(sim.world.store.voters()).hasSize(3);
    assertThat(sim.world.runs("demo-4")).isTrue();
  }

  @Test
  void hibernation_stopsNoVoterThatMissesACheckUnderTheFence() {
    var _ = cutOverUntil(Phase.FENCED);
    sim.agents.clear();
    sim.agentsFit = false;
    sim.world.scale(0);
    sim.run(5);
    Objects.requireNonNull(sim.world.kubernetes.volumes.get("demo-3")).missesCalls = true;
    sim.run(2);
    assertThat(sim.fenced).isTrue();
    assertThat(sim.world.runs("demo-3")).isTrue();
  }

  @Test
  void hibernatedStandby_staysDown_whenACutOverIsRejected() {
    sim.world.scale(0);
    sim.runUntil(sim.world.kubernetes.pods::isEmpty);
    sim.steps.clear();
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true))).startsWith("Hibernated");
    sim.run(5);
    assertThat(sim.steps).noneMatch(Step.CreatePod.class::isInstance);
  }

  @Test
  void deletion_liftsTheFenceThatAPromotionHasInherited() {
    var _ = cutOverUntil(Phase.FENCED);
    sim.operations.clear();
    var _ = sim.cutOver(Fence.NONE, false);
    sim.runUntil(() -> sim.record.getPhase() == Phase.PROBING);
    assertThat(sim.fenced).isTrue();

    sim.deleted = sim.world.now;
    sim.agents.clear();
    sim.runUntil(() -> sim.gone);

    assertThat(sim.fenced).isFalse();
  }

  @Test
  void promotion_needsAnAgentThatHasAskedTheSource_orAnAcceptedRisk() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false))).startsWith("SourceNotLost");
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false, CutOverRisk.SPLIT_BRAIN)))
        .startsWith("SourceNotLost");
    sim.agentsFit = false;
    sim.agents.clear();
    sim.run(90);
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false)))
        .startsWith("AgentUnavailable")
        .contains("no node fits");
    sim.sourceRuns = false;
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false, CutOverRisk.SPLIT_BRAIN)))
        .startsWith("Succeeded");
  }

  @Test
  void draining_keepsItsAgents_untilTheSourceIsShutDown() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).contains("lasts until they connect");
    sim.agents.clear();
    sim.run(5);
    sim.imports = false;
    sim.run(5);
    assertThat(sim.agents).hasSize(2);
    assertThat(status().warnings()).anyMatch(each -> each.reason() == Reason.DRAINING);
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false))).startsWith("SourceNotLost");
    sim.sourceRuns = false;
    sim.run(2);
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false))).startsWith("Succeeded");
    sim.runUntil(sim.agents::isEmpty);
  }

  @Test
  void statefulSetThatHasStoppedBefore_doesNotEndDraining() {
    sim.hasMembersElsewhere = true;
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
    sim.scaledDown = true;
    for (Fence fence : Fence.values()) {
      assertThat(sim.awaitEnd(sim.cutOver(fence, true))).startsWith("RequestRejected");
    }
    assertThat(sim.record.getPhase()).isEqualTo(Phase.DRAINING);
  }

  @Test
  void statefulSetThatHasStoppedBefore_doesNotEndDraining_whenTheSourceAnswersAgain() {
    sim.hasMembersElsewhere = true;
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
    sim.scaledDown = true;
    report(Problem.SOURCE_UNAVAILABLE);
    String name = sim.cutOver(Fence.NONE, true);
    sim.runUntil(() -> sim.steps.getLast() instanceof Step.UpdateOperationStatus);
    report(Problem.NONE);

    assertThat(sim.awaitEnd(name)).startsWith("RequestRejected");
  }

  @Test
  void opening_redirectsAtOnce_beforeAnyRepair_andReportsTheClientsPause() {
    String name = cutOverUntil(Phase.COPIED);
    sim.world.kubernetes.deleteClientService();
    sim.round();
    assertThat(sim.scaledDown).isTrue();
    sim.tick(Duration.ofSeconds(7));
    assertThat(sim.awaitEnd(name)).containsPattern("at most 8\\d{3} ms");
  }

  @Test
  void standby_hasAFinalizerOnlyDuringACutOver() {
    sim.run(2);
    assertThat(sim.world.kubernetes.supports.hasFinalizer()).isFalse();
    var _ = sim.cutOver(Fence.ALARM, true);
    sim.runUntil(() -> sim.fenced);
    sim.operations.clear();
    sim.recordIsReadable = false;
    sim.run(2);
    assertThat(sim.world.kubernetes.supports.hasFinalizer()).isTrue();
    sim.recordIsReadable = true;
    sim.runUntil(() -> !sim.world.kubernetes.supports.hasFinalizer());
    assertThat(sim.fenced).isFalse();
  }

  @Test
  void standby_doesNotOpenAfterMaxPause() {
    String name = cutOverUntil(Phase.COPIED);
    sim.tick(Duration.ofSeconds(10));
    assertThat(sim.awaitEnd(name)).startsWith("RolledBack").contains("more than 10000 ms");
  }

  @Test
  void preflight_isRepeatedBeforeTheOpening() {
    String name = cutOverUntil(Phase.FENCED);
    sim.damage = List.of("whenScaled");
    assertThat(sim.awaitEnd(name)).startsWith("RolledBack").contains("whenScaled");
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true))).startsWith("RequestRejected");
  }

  /// The edit may be the remedy that the preflight check has asked for.
  private void editSpec() {
    sim.world.use(Scheme.HTTP, new DesiredState.Templates("tls", "tls"));
  }

  @Test
  void editedSpec_reachesTheMembers_beforeTheFence() {
    editSpec();

    var _ = cutOverUntil(Phase.FENCED);

    assertThat(sim.world.observe().members())
        .map(member -> ((PodState.Present) member.pod()).template())
        .containsOnly("tls");
  }

  @Test
  void membersThatNeverSettle_failTheCutOver_onlyAfterTheDeadline() {
    sim.world.kubernetes.unplaceable.add("tls");
    editSpec();
    String name = sim.cutOver(Fence.ALARM, true);

    sim.run(9 * 60);
    assertThat(sim.progress(name).message()).startsWith("waiting until all members");

    sim.run(2 * 60);
    assertThat(sim.progress(name).reason().text()).isEqualTo("TimedOut");
    assertThat(sim.awaitEnd(name)).contains("all members");
    assertThat(sim.fenced).isFalse();
  }

  @Test
  void timeBeforeTheStandbyHasALeader_doesNotCountTowardsTheDeadline() {
    sim.recordIsReadable = false;
    String name = sim.cutOver(Fence.ALARM, true);
    sim.run(11 * 60);

    sim.recordIsReadable = true;
    editSpec();

    assertThat(sim.awaitEnd(name)).startsWith("Succeeded");
  }

  @Test
  void sourceThatStaysUnreadable_failsTheCutOver_insteadOfALateFence() {
    sim.sourceIsReadable = false;
    String name = sim.cutOver(Fence.ALARM, true);
    sim.run(9 * 60);
    assertThat(sim.progress(name).message()).startsWith("cannot read the source's objects");

    sim.run(2 * 60);
    sim.sourceIsReadable = true;

    assertThat(sim.awaitEnd(name)).contains("nothing was done");
    assertThat(sim.fenced).isFalse();
  }

  @Test
  void timeOfAReimport_doesNotCountTowardsTheDeadline() {
    sim.world.recoveries.jobsAreSlow = true;
    sim.reimports.add(new Reimport("again", sim.world.askForRestore(sim.world.clusterId()), null));
    String name = sim.cutOver(Fence.ALARM, true);
    sim.run(11 * 60);

    sim.world.recoveries.jobsAreSlow = false;

    assertThat(sim.awaitEnd(name)).startsWith("Succeeded");
  }

  @Test
  void newCertificates_reachTheMembers_beforeTheFence() {
    FakeCertificates certificates = sim.world.certificates;
    certificates.inUse = true;
    sim.runUntil(certificates::isSettled);
    sim.run(5);
    certificates.deleteAuthority();

    var _ = cutOverUntil(Phase.FENCED);

    assertThat(certificates.isSettled()).isTrue();
  }

  @Test
  void editedSpec_thatAwaitsAWindow_rejectsAFence() {
    sim.world.follow(true, FaultScenario.NEVER);
    editSpec();

    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true)))
        .contains("kubectl kvorum rollout demo");
    assertThat(sim.fenced).isFalse();
  }

  @Test
  void editedSpec_holdsUpNoPromotion_whichWarnsOfIt() {
    sim.world.follow(true, FaultScenario.NEVER);
    editSpec();
    sim.sourceRuns = false;

    String name = sim.cutOver(Fence.NONE, true);

    assertThat(sim.awaitEnd(name)).startsWith("Succeeded");
    assertThat(sim.progress(name).warnings()).anyMatch(each -> each.contains("an earlier spec"));
  }

  /// Only the deletion of a recorded standby waits for a rollback.
  @Test
  void unrecordedStandby_fencesNothing() {
    FakeKubernetes kubernetes = sim.world.kubernetes;
    kubernetes.clusterRecord =
        kubernetes.clusterRecord.withOrigin(
            new DataOrigin(sim.observe().origin().restore(), null, null, null, false, null));
    sim.world.forbidden = Step.UpdateClusterState.class::isInstance;
    String name = sim.cutOver(Fence.ALARM, true);

    for (int round = 0; round < 50; round++) {
      try {
        sim.round();
      } catch (FakeKubernetes.Forbidden _) {
        // The planner now skips that step for a while.
      }
    }

    assertThat(sim.fenced).isFalse();
    sim.world.forbidden = _ -> false;
    assertThat(sim.awaitEnd(name)).startsWith("Succeeded");
  }

  @Test
  void member_isRepaired_whileACutOverIsStuck() {
    var _ = cutOverUntil(Phase.FENCED);
    sim.agentsFit = false;
    sim.agents.clear();
    sim.world.kubernetes.pods.remove("demo-2");
    sim.run(30);
    assertThat(sim.fenced).isTrue();
    assertThat(sim.world.runs("demo-2")).isTrue();
  }

  @Test
  void restore_isRejected_evenIfTheRecordCannotBeRead() {
    sim.recordIsReadable = false;
    sim.imports = false;
    assertThat(sim.awaitEnd(sim.world.askForRestore(sim.world.clusterId())))
        .contains("is a standby");
  }

  @Test
  void onlyACompaction_startsAReimport_whichTheAgentsOutlive() {
    List<Agent> before = List.copyOf(sim.agents);
    for (Problem problem : List.of(Problem.WRONG_SOURCE, Problem.DIVERGED)) {
      report(problem);
      assertThat(condition(ConditionType.READY)).startsWith("False SourceChanged");
    }
    assertThat(sim.reimports).isEmpty();
    String former = sim.world.clusterId();
    report(Problem.SOURCE_COMPACTED);
    assertThat(sim.awaitEnd(sim.reimports.getFirst().uid())).startsWith("Succeeded");
    assertThat(sim.observe().origin().latestData().orElseThrow().lineage())
        .containsExactly(former + "/reimported");
    assertThat(sim.agents).isEqualTo(before);
  }

  /// These agents know only the new members, so nobody writes the old record.
  @Test
  void secondReimport_keepsItsAgents_howeverLongItTakes() {
    String first = sim.world.askForRestore(sim.world.clusterId());
    sim.reimports.add(new Reimport("first", first, null));
    assertThat(sim.awaitEnd(first)).startsWith("Succeeded");
    sim.run(60);
    sim.world.recoveries.jobsAreSlow = true;
    sim.reimports.add(new Reimport("second", sim.world.askForRestore(sim.world.clusterId()), null));
    sim.runUntil(() -> sim.steps.getLast() instanceof Step.CreateJob);
    List<Agent> atSnapshot = List.copyOf(sim.agents);

    sim.run(600);

    assertThat(sim.agents).isEqualTo(atSnapshot);
  }

  /// The first agents know demo-6, but not the members that join it.
  @Test
  void reimport_keepsItsAgents_whileTheClusterGrows() {
    for (int size : List.of(5, 3)) {
      sim.world.scale(size);
      sim.run(120);
    }
    sim.reimports.add(new Reimport("again", sim.world.askForRestore(sim.world.clusterId()), null));
    sim.runUntil(() -> sim.steps.getLast() instanceof Step.CreateJob);
    List<Agent> atSnapshot = List.copyOf(sim.agents);

    sim.run(120);

    assertThat(sim.agents).isEqualTo(atSnapshot);
  }

  @Test
  void status_claimsOnlyWhatIsKnown() {
    assertThat(StandbyHealthRules.problem(sim.observe())).isEmpty();
    sim.awaitsAuth = true;
    assertThat(condition(ConditionType.AVAILABLE)).startsWith("False Standby");
    sim.awaitsAuth = false;
    sim.recordIsReadable = false;
    assertThat(condition(ConditionType.AVAILABLE)).startsWith("True Standby");
    assertThat(StandbyHealthRules.problem(sim.observe())).isPresent();
    sim.recordIsReadable = true;
    report(Problem.VERIFYING);
    assertThat(StandbyHealthRules.problem(sim.observe())).isPresent();
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
    report(Problem.SOURCE_UNFENCED);
    assertThat(condition(ConditionType.STALLED)).startsWith("True SplitBrain");
    sim.sourceRuns = false;
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false, CutOverRisk.SPLIT_BRAIN)))
        .startsWith("Succeeded");
    assertThat(StandbyHealthRules.splitBrain(sim.observe())).isEmpty();
  }

  @Test
  void fencedCluster_getsNoClients() {
    fenceAfterACutOver();
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true))).contains("has an alarm");
    assertThat(sim.scaledDown).isFalse();
  }

  @Test
  void fencedCluster_isNotRestoredFromABackup() {
    fenceAfterACutOver();
    assertThat(sim.awaitEnd(sim.world.askForRestore(sim.world.clusterId()))).contains("has fenced");
  }

  @Test
  void fence_isRemembered_whenNoMemberAnswers() {
    fenceAfterACutOver();
    sim.run(2);
    sim.world.members().forEach(sim.world::loseNodeOf);
    sim.run(60);

    assertThat(sim.awaitEnd(sim.world.askForRestore(sim.world.clusterId()))).contains("has fenced");
  }

  @Test
  void recovery_keepsTheFence_thatItsSurvivorHasMissed() {
    fenceAfterACutOver();
    sim.run(2);
    sim.imports = false;
    List.of("demo-2", "demo-3").forEach(sim.world::loseNodeOf);
    sim.run(60);
    sim.world.store.alarms.clear();
    sim.world.askForRecovery("demo-1", sim.world.clusterId());
    sim.runUntil(() -> sim.steps.getLast() instanceof Step.CreateJob);

    assertThat(((Step.CreateJob) sim.steps.getLast()).keepsFence()).isTrue();
    sim.runUntil(() -> sim.observe().origin().recovery() == null);
    fence();
    sim.runUntil(() -> sim.observe().healthyVoters() == 3);
  }

  @Test
  void liftedFence_isForgotten() {
    fenceAfterACutOver();
    sim.run(2);
    sim.world.store.alarms.clear();
    sim.imports = false;

    assertThat(sim.awaitEnd(sim.world.askForRestore(sim.world.clusterId())))
        .startsWith("Succeeded");
  }

  @Test
  void restore_isUndone_ifTheClusterIsFencedMeanwhile() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true))).startsWith("Succeeded");
    sim.imports = false;
    String name = sim.world.askForRestore(sim.world.clusterId());
    sim.runUntil(() -> sim.steps.getLast() instanceof Step.CreateJob);
    fence();

    assertThat(sim.awaitEnd(name)).contains("has fenced");
  }

  @Test
  void drainingCluster_isNotRestored_whileItsSourceRenewsLeases() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");

    assertThat(sim.awaitEnd(sim.world.askForRestore(sim.world.clusterId())))
        .contains("second holder");
  }

  @Test
  void drainingCluster_doesNotStopASourceWithNewerWrites_unlessThatIsAccepted() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
    report(Problem.SOURCE_UNFENCED);

    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true))).startsWith("RequestRejected");
    assertThat(sim.redirected).isFalse();
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true, CutOverRisk.SPLIT_BRAIN)))
        .startsWith("Succeeded");
  }

  @Test
  void splitBrain_endsWithAReimport_whichTheAgentsOutlive() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
    report(Problem.SOURCE_UNFENCED);
    List<Agent> before = List.copyOf(sim.agents);
    String uid = sim.world.askForRestore(sim.world.clusterId());
    sim.reimports.add(new Reimport("again", uid, null));

    assertThat(sim.awaitEnd(uid)).startsWith("Succeeded");
    assertThat(sim.agents).isEqualTo(before);
  }

  @Test
  void drainingCluster_remembersAFence_whileItIsPaused() {
    fenceAfterACutOver();
    sim.paused = true;
    sim.run(2);

    assertThat(sim.observe().origin().fenced()).isTrue();
  }

  @Test
  void nextOperator_redirectsWithItsFirstStep() {
    var _ = cutOverUntil(Phase.COPIED);
    sim.crashes = () -> Phases.takesWrites(sim.record);
    sim.round();
    assertThat(sim.redirected).isFalse();
    sim.crashes = () -> false;
    sim.paused = true;
    sim.tick(Duration.ofMinutes(1));
    sim.round();

    assertThat(sim.scaledDown).isTrue();
  }

  private void fenceAfterACutOver() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
    fence();
  }

  private void fence() {
    sim.world.store.alarms.add(
        new StoreAlarm(StoreAlarm.Type.CORRUPT, Long.toHexString(Phases.fence(0))));
  }

  @Test
  void standbyThatGetsAnAlarm_doesNotOpen() {
    String name = cutOverUntil(Phase.COPIED);
    sim.world.store.alarms.add(new StoreAlarm(StoreAlarm.Type.CORRUPT, "1"));
    assertThat(sim.awaitEnd(name)).startsWith("RolledBack").contains("has an alarm");
  }

  private void report(Problem problem) {
    sim.record = sim.record.toBuilder().setProblem(problem).build();
    sim.run(2);
  }

  private StoreClusterStatus status() {
    return StatusBuilder.of(
        Demo.cluster(""),
        Demo.settings(""),
        sim.observe().observed(),
        Map.of(),
        StepResult.of(new Decision(new Step.Done(""), List.of())));
  }

  private String condition(ConditionType type) {
    Condition found = ConditionList.find(status().conditions(), type).orElseThrow();
    return found.getStatus() + " " + found.getReason();
  }
}
