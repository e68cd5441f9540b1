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
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedStandby.Agent;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.standby.StandbyHealthRules;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class CutOverSimulationTest {
  private final CutOverSimulation sim = new CutOverSimulation();

  @Test
  void whateverFails_oneSideTakesWrites_andALaterCutOverSucceeds() {
    Seeds.forEach(60, CutOverSimulationTest::disturb);
  }

  private static void disturb(RandomGenerator random) {
    var each = new CutOverSimulation();
    int odds = 3 + random.nextInt(40);
    each.crashes = () -> random.nextInt(odds) == 0;
    var _ = each.cutOver(Fence.ALARM, random.nextBoolean());
    for (int round = 0; round < 50 && !each.gone; round++) {
      fault(each, random);
      each.round();
    }
    each.crashes = () -> false;
    each.recordIsReadable = true;
    each.runUntil(() ->
        each.gone || (each.deleted == null && (!each.fenced || Phases.takesWrites(each.record))));
    if (each.gone) {
      assertThat(each.fenced)
          .as("the fence after the deletion")
          .isEqualTo(Phases.takesWrites(each.record));
      return;
    }
    each.paused = false;
    each.damage = List.of();
    each.world.scale(3);
    List.copyOf(each.operations.keySet()).forEach(each::awaitEnd);
    each.run(15);
    assertThat(each.awaitEnd(each.cutOver(Fence.ALARM, true))).startsWith("Succeeded");
    each.runUntil(each.agents::isEmpty);
    assertThat(each.record.getPhase()).isEqualTo(Phase.OPEN);
  }

  private static void fault(CutOverSimulation each, RandomGenerator random) {
    each.recordIsReadable = random.nextInt(8) > 0;
    switch (random.nextInt(80)) {
      case 0 -> each.operations.clear();
      case 1 -> each.paused = !each.paused;
      case 2 -> each.agents.clear();
      case 3 ->
          IntStream.range(0, each.agents.size())
              .filter(_ -> random.nextBoolean())
              .forEach(each::loseAgent);
      case 4, 5, 6 -> {
        var _ =
            each.cutOver(random.nextInt(3) > 0 ? Fence.ALARM : Fence.NONE, random.nextBoolean());
      }
      case 7 -> each.tick(Duration.ofSeconds(random.nextInt(20)));
      case 8 -> each.damage = List.of("its volumes would be deleted");
      case 9 -> each.world.use(Scheme.HTTP, new DesiredState.Templates("t2", "t2s"));
      case 10 -> each.world.scale(random.nextInt(2) * 5);
      case 11 -> each.deleted = each.world.now;
      default -> {}
    }
  }

  private String cutOverUntil(Phase phase) {
    String name = sim.cutOver(Fence.ALARM, true);
    sim.runUntil(() -> sim.record.getPhase() == phase);
    return name;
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
  void opening_redirectsAtOnce_beforeAnyRepair_andReportsTheClientsPause() {
    String name = cutOverUntil(Phase.COPIED);
    sim.world.kubernetes.clientService = false;
    sim.round();
    assertThat(sim.scaledDown).isTrue();
    sim.tick(Duration.ofSeconds(7));
    assertThat(sim.awaitEnd(name)).containsPattern("at most 8\\d{3} ms");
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
    report(Problem.SOURCE_COMPACTED);
    assertThat(sim.awaitEnd(sim.reimports.getFirst().uid())).startsWith("Succeeded");
    assertThat(sim.agents).isEqualTo(before);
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
  }

  @Test
  void importedUsers_areMarkedOnce_thoughASecondCutOverEndsTheDraining() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
    Optional<String> first = openedBy(true);
    sim.sourceRuns = false;
    sim.run(2);
    assertThat(sim.awaitEnd(sim.cutOver(Fence.NONE, false))).startsWith("Succeeded");
    assertThat(openedBy(true)).isPresent().isEqualTo(first);
  }

  @Test
  void users_areManaged_whenPeerTlsEndsAfterTheImport() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, true))).startsWith("Succeeded");
    sim.imports = false;
    sim.recordIsReadable = false;
    assertThat(openedBy(true)).isEmpty();
    assertThat(openedBy(false)).isPresent();
  }

  private Optional<String> openedBy(boolean hasAdminPort) {
    Situation s = sim.observe();
    return s.standby().openedBy(s.origin(), hasAdminPort);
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

  private void fenceAfterACutOver() {
    assertThat(sim.awaitEnd(sim.cutOver(Fence.ALARM, false))).startsWith("Succeeded");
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
