package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.OperationType;
import io.kvorum.operator.members.CorruptionRules;
import io.kvorum.operator.model.MemberHealth.Hash;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StoreAlarm;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The settings with which a lost Pod returns while edits overtake each other. The planner has only
/// the stored records, so each step is also a restart of the operator.
@Tag("slow")
final class LostPodSimulationTest {
  /// From the weakest to the strictest.
  private enum Clients {
    PLAINTEXT("source: None"),
    TLS("source: Operator, clientAuth: None"),
    OPTIONAL("source: Operator, clientAuth: Optional"),
    REQUIRED("source: Operator, clientAuth: Required");

    final String fields;

    Clients(String fields) {
      this.fields = fields;
    }

    static Clients of(Pod pod) {
      List<String> flags = pod.getSpec().getContainers().getFirst().getArgs();
      if (flags.contains("--client-cert-auth=true")) {
        return flags.contains("--client-cert-optional=true") ? OPTIONAL : REQUIRED;
      }
      return flags.contains("--listen-client-urls=https://0.0.0.0:2379") ? TLS : PLAINTEXT;
    }
  }

  enum Rest {
    VALID("version: 1.0.0"),
    NEWER("version: 1.0.1"),
    WRONG("version: 1.0.0, image: {repository: missing}"),
    REJECTED("version: 1.0.0, resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}");

    final String fields;

    Rest(String fields) {
      this.fields = fields;
    }
  }

  enum Defect {
    IMAGE,
    UNSCHEDULABLE,
    CRASH,
    CUT_OFF
  }

  @Test
  void lastStrictPod_returnsStrict() {
    var run = new Run(Clients.REQUIRED, true);
    run.edit(Clients.PLAINTEXT, Rest.VALID);
    run.until(() -> run.ran.get("demo-2") == Clients.PLAINTEXT);
    run.edit(Clients.REQUIRED, Rest.REJECTED);

    assertThat(run.recreate("demo-1")).isEqualTo(Clients.REQUIRED);
  }

  @Test
  void strictCanaryThatTheOperatorNeverSaw_returnsStrict() {
    var run = new Run(Clients.PLAINTEXT, true);
    run.edit(Clients.REQUIRED, Rest.VALID);
    run.until(() -> run.last instanceof Step.CreatePod);
    run.withoutOperator();
    run.edit(Clients.REQUIRED, Rest.REJECTED);

    assertThat(run.recreate("demo-3")).isEqualTo(Clients.REQUIRED);
  }

  @Test
  void successorThatGotAnOvertakenEdit_returnsStrict() {
    var run = new Run(Clients.REQUIRED, true);
    run.edit(Clients.PLAINTEXT, Rest.VALID);
    run.until(() -> run.ran.get("demo-2") == Clients.PLAINTEXT);
    run.edit(Clients.REQUIRED, Rest.REJECTED);
    run.volume("demo-3").cutOff = true;
    run.until(() -> run.sim.world.serves("demo-4"));
    run.pass(Duration.ofMinutes(1));

    assertThat(run.recreate("demo-4")).isEqualTo(Clients.REQUIRED);
  }

  @Test
  void podThatGotStricterFromAnOvertakenEdit_returnsStrict() {
    var run = new Run(Clients.PLAINTEXT, true);
    run.edit(Clients.REQUIRED, Rest.VALID);
    run.until(() -> run.ran.get("demo-2") == Clients.REQUIRED);
    run.edit(Clients.REQUIRED, Rest.REJECTED);
    assertThat(run.recreate("demo-1")).isEqualTo(Clients.REQUIRED);
    String strict = run.kubernetes.clusterRecord.lastSeen().podSettings();
    run.edit(Clients.PLAINTEXT, Rest.VALID);
    run.until(() -> !Objects.equals(strict, run.kubernetes.clusterRecord.lastSeen().podSettings()));
    run.edit(Clients.REQUIRED, Rest.REJECTED);

    assertThat(run.recreate("demo-1")).isEqualTo(Clients.REQUIRED);
  }

  @Test
  void tlsThatWasTurnedOff_needsACanaryAgain() {
    var run = new Run(Clients.REQUIRED, true);
    run.edit(Clients.PLAINTEXT, Rest.VALID);
    run.until(() -> run.last instanceof Step.Done);
    run.edit(Clients.REQUIRED, Rest.REJECTED);

    assertThat(run.recreate("demo-1")).isEqualTo(Clients.PLAINTEXT);
  }

  @Test
  void secondWrongEdit_getsNoSecondCanary() {
    var run = new Run(Clients.TLS, true);
    run.edit(Clients.TLS, Rest.WRONG);
    run.lose("demo-3");
    run.until(run::votersHavePods);
    run.edit(Clients.REQUIRED, Rest.WRONG);
    run.lose("demo-1");

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void allPodsLostDuringAWrongEdit_regainTheQuorum() {
    var run = new Run(Clients.TLS, true);
    run.edit(Clients.TLS, Rest.WRONG);
    run.sim.world.members().forEach(run::lose);

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void allPodsLostWithBrokenSettings_areCuredByAnEdit() {
    for (boolean editsFirst : List.of(true, false)) {
      var run = new Run(Clients.TLS, true);
      var world = run.sim.world;
      String old = Objects.requireNonNull(run.kubernetes.pods.get("demo-1")).template;
      run.kubernetes.unplaceable.add(old);
      world.members().forEach(run::lose);
      if (!editsFirst) {
        run.until(run::votersHavePods);
        run.withoutOperator();
      }
      run.edit(Clients.TLS, Rest.NEWER);
      var limit = world.now.plus(Duration.ofMinutes(2));

      run.until(world::hasQuorum);
      assertThat(world.now).isBefore(limit);
      run.until(() -> run.last instanceof Step.Done);
      assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-3");
    }
  }

  @Test
  void secondEditThatCutsOff_getsNoSecondCanary() {
    var run = new Run(Clients.TLS, true);
    run.cutOffVersion("1.0.1");
    run.edit(Clients.TLS, Rest.NEWER);
    run.lose("demo-3");
    run.sim.run(Duration.ofMinutes(1));
    run.edit(Clients.REQUIRED, Rest.NEWER);
    run.lose("demo-1");
    run.sim.run(Duration.ofMinutes(30));

    assertThat(run.sim.world.hasQuorum()).isTrue();
  }

  @Test
  void votersCutOffDuringAReplacement_areCuredByAnEdit() {
    var run = new Run(Clients.TLS, true);
    Objects.requireNonNull(run.kubernetes.volumes.get("demo-3")).cutOff = true;
    run.until(() -> run.last instanceof Step.AddLearner);
    run.until(() -> run.sim.world.runs("demo-4"));
    run.cutOffVersion("1.0.0");
    run.withoutOperator();
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(() -> run.last instanceof Step.Done);
  }

  @Test
  void votersCutOffBeforeASuccessorJoins_areCuredByAnEdit() {
    var run = new Run(Clients.TLS, true);
    Objects.requireNonNull(run.kubernetes.volumes.get("demo-3")).cutOff = true;
    run.until(() -> run.last instanceof Step.CreateStoreMember);
    run.cutOffVersion("1.0.0");
    run.withoutOperator();
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(() -> run.last instanceof Step.Done);
  }

  @Test
  void votersCutOffLongAfterAReplacement_areCuredByAnEditThatAlsoScales() {
    var run = new Run(Clients.TLS, true);
    Objects.requireNonNull(run.kubernetes.volumes.get("demo-3")).cutOff = true;
    run.until(() -> run.last instanceof Step.Done);
    run.cutOffVersion("1.0.0");
    run.withoutOperator();
    run.sim.apply(((ObjectNode) run.spec(Rest.NEWER)).put("replicas", 5));

    run.until(() -> run.last instanceof Step.Done);
  }

  @Test
  void allVotersCutOff_areCuredByAnEdit() {
    var run = new Run(Clients.TLS, true);
    Objects.requireNonNull(run.kubernetes.volumes.get("demo-3")).cutOff = true;
    run.sim.run(Duration.ofMinutes(1));
    run.cutOffVersion("1.0.0");
    run.withoutOperator();
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(() -> run.last instanceof Step.Done);
  }

  @Test
  void lastVoterThatIsCutOff_isRestartedAndNotReplaced() {
    var run = new Run(Clients.TLS, true);
    run.sim.world.getsConfirmation = true;
    run.cutOffVersion("1.0.0");
    run.edit(Clients.TLS, Rest.NEWER);
    run.until(() -> run.last instanceof Step.Done);

    assertThat(run.sim.world.members()).containsExactly("demo-1", "demo-2", "demo-3");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void podsOfACordonedPool_followAnEditToAnother(int lost) {
    var run = new Run(Clients.TLS, true);
    var world = run.sim.world;
    run.kubernetes.nodes = 6;
    run.kubernetes.volumesMove = true;
    run.kubernetes.unplaceable.add(
        Objects.requireNonNull(run.kubernetes.pods.get("demo-1")).template);
    world.members().forEach(member -> run.kubernetes.cordoned.add(world.nodeOf(member)));
    world.members().stream().limit(lost).forEach(run::lose);
    run.sim.run(Duration.ofMinutes(1));
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(world::hasQuorum);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void drainsDuringAnEditThatCutsOff_keepTheQuorum(int drained) {
    var run = new Run(Clients.TLS, true);
    run.cutOffVersion("1.0.1");
    run.edit(Clients.TLS, Rest.NEWER);
    run.pass(Duration.ofMinutes(1));
    run.sim.world.members().stream().limit(drained).forEach(run::drain);
    run.pass(Duration.ofMinutes(15));
    run.uncordon();

    run.until(run.sim.world::hasQuorum);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void voterThatIsDownAtTheEndOfAMove_keepsItsCopy(boolean isDrained) {
    var run = new Run(Clients.TLS, true);
    run.promoteSuccessorOfSlow("demo-3");
    if (isDrained) {
      run.drain("demo-2");
    } else {
      run.lose("demo-2");
    }
    run.pass(Duration.ofMinutes(15));
    run.uncordon();
    run.until(() -> run.last instanceof Step.Done);

    assertThat(run.sim.world.members()).containsExactly("demo-1", "demo-2", "demo-4");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void voterThatIsDownAtTheEndOfAMove_doesNotLeaveTheQuorumToTheDegradedOne(boolean isDrained) {
    var run = new Run(Clients.TLS, true);
    run.promoteSuccessorOfSlow("demo-3");
    FakeKubernetes.Volume degraded = run.volume("demo-3");
    if (isDrained) {
      run.drain("demo-2");
    } else {
      run.edit(Clients.TLS, Rest.WRONG);
      run.lose("demo-2");
    }
    run.pass(Duration.ofMinutes(15));
    degraded.cutOff = true;
    run.pass(Duration.ofMinutes(15));

    assertThat(run.sim.world.hasQuorum()).isTrue();
  }

  @Test
  void degradedVoterThatDiesAtTheEndOfAMove_leavesBeforeADrainedOne() {
    var run = new Run(Clients.TLS, true);
    run.kubernetes.nodes = 10;
    run.scale(5);
    run.promoteSuccessorOfSlow("demo-2");
    run.kept.add("demo-3");
    run.drain("demo-3");
    run.kubernetes.deadNodes.put(run.volume("demo-2").node, run.sim.world.now);
    run.withoutOperator();
    run.pass(Duration.ofMinutes(15));

    assertThat(run.sim.world.members()).doesNotContain("demo-2");
  }

  @Test
  void lostPodDuringCorrupt_letsNoLearnerBreakATie() {
    var run = new Run(Clients.TLS, true);
    run.kept.addAll(List.of("demo-2", "demo-3"));
    run.replicas = 5;
    run.edit(Clients.TLS, Rest.VALID);
    run.until(() -> run.kubernetes.pods.containsKey("demo-5"));
    run.corrupt("demo-1", "demo-4", "demo-5");
    run.pass(Duration.ofMinutes(2));
    run.lose("demo-2");

    run.pass(Duration.ofMinutes(15));
  }

  @Test
  void tieAtTheEndOfAMove_isNotBrokenByARemoval() {
    var run = new Run(Clients.TLS, true);
    run.kept.add("demo-2");
    run.promoteSuccessorOfSlow("demo-3");
    run.corrupt("demo-1", "demo-4");

    run.pass(Duration.ofMinutes(15));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void cutOffVoterDuringCorrupt_isKeptWhileHashesAreUnknown(boolean isRunning) {
    var run = new Run(Clients.TLS, true);
    var world = run.sim.world;
    world.getsConfirmation = true;
    world.unfinishedHash = Optional.of(isRunning ? new Hash.Running() : new Hash.Unknown());
    run.kept.add("demo-3");
    run.volume("demo-3").cutOff = true;
    run.corrupt("demo-2");
    run.pass(Duration.ofMinutes(5));
    world.unfinishedHash = Optional.empty();
    run.volume("demo-3").cutOff = false;
    run.until(() -> run.last instanceof Step.Done);

    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-4");
  }

  @ParameterizedTest
  @CsvSource({
    "67, true, false, true",
    "67, false, false, false",
    "67, true, true, false",
    "1, false, false, false"
  })
  void fourthVoter_leavesWithoutHashes_onlyIfAMajorityHasRaisedTheAlarm(
      int exitCode, boolean byMajority, boolean othersDiffer, boolean leaves) {
    var run = new Run(Clients.TLS, true);
    var world = run.sim.world;
    run.promoteSuccessorOfSlow("demo-3");
    world.unfinishedHash = Optional.of(new Hash.Running());
    FakeKubernetes.Volume failed = run.volume("demo-4");
    failed.failsWith = exitCode;
    Objects.requireNonNull(run.kubernetes.pods.get("demo-4")).exitsWith = exitCode;
    world.store.alarms.add(
        new StoreAlarm(
            StoreAlarm.Type.CORRUPT, Objects.requireNonNull(failed.identity), byMajority));
    if (othersDiffer) {
      run.corrupt("demo-1", "demo-2");
    }
    run.pass(Duration.ofMinutes(5));
    run.volume("demo-3").cutOff = true;

    assertThat(world.hasQuorum()).isEqualTo(leaves);
    assertThat(world.store.voters()).hasSize(leaves ? 3 : 4);
  }

  @ParameterizedTest
  @EnumSource
  void wrongEdit_doesNotStopTheSuccessorOfACutOffVoter(Defect defect) {
    var run = new Run(Clients.TLS, true);
    run.kubernetes.mostPods = 3;
    run.sim.world.getsConfirmation = true;
    run.breakVersion("1.0.1", defect);
    run.volume("demo-3").cutOff = true;
    run.edit(Clients.TLS, Rest.NEWER);
    run.until(() -> run.last instanceof Step.Promote);
    assertThat(run.last.member()).isEqualTo("demo-4");

    run.kept.addAll(List.of("demo-1", "demo-2", "demo-4"));
    run.pass(Duration.ofMinutes(20));
    assertThat(run.sim.world.hasQuorum()).isTrue();
    run.edit(Clients.TLS, Rest.VALID);
    run.until(() -> run.last instanceof Step.Done);
  }

  @ParameterizedTest
  @EnumSource
  void oldSettingsThatStartNoPod_delayARepairOnlyBriefly(Defect defect) {
    var run = new Run(Clients.TLS, true);
    run.sim.world.getsConfirmation = true;
    run.volume("demo-3").cutOff = true;
    run.edit(Clients.TLS, Rest.NEWER);
    run.breakNewPods("1.0.0", defect);
    run.until(() -> run.kubernetes.pods.containsKey("demo-4"));
    run.pass(Duration.ofMinutes(5));

    assertThat(run.sim.world.store.voters()).hasSize(3);
  }

  /// It fails with any settings, so it has a fault of its own, and gets the time of any learner.
  @ParameterizedTest
  @CsvSource({"NEWER, 3, 13", "WRONG, 3, 13", "WRONG, 5, 13"})
  void successorThatFailsWithTheOldSettings_isFollowedByOneThatWorks(
      Rest edit, int replicas, int minutes) {
    var run = new Run(Clients.TLS, true);
    run.replicas = replicas;
    run.sim.world.getsConfirmation = true;
    run.volume("demo-3").cutOff = true;
    run.edit(Clients.TLS, edit);
    run.sim.onNewPod =
        name -> {
          if (name.equals("demo-4")) {
            Objects.requireNonNull(run.kubernetes.pods.get(name)).defect = PodState.Problem.IMAGE;
          }
        };
    run.until(() -> run.kubernetes.pods.containsKey("demo-4"));
    run.pass(Duration.ofMinutes(minutes));

    assertThat(run.sim.world.store.voters()).hasSize(replicas);
    assertThat(run.sim.world.members()).doesNotContain("demo-3", "demo-4");
  }

  @ParameterizedTest
  @CsvSource({"UNSCHEDULABLE, 5, false", "UNSCHEDULABLE, 5, true", "IMAGE, 7, false"})
  void wrongEdit_doesNotStopTheRepairOfTwoCutOffVoters(
      Defect defect, int replicas, boolean secondReturns) {
    var run = new Run(Clients.TLS, true);
    run.kubernetes.nodes = 10;
    run.scale(5);
    run.sim.world.getsConfirmation = true;
    run.breakVersion("1.0.1", defect);
    run.volume("demo-4").cutOff = true;
    run.volume("demo-5").cutOff = true;
    run.replicas = replicas;
    run.edit(Clients.TLS, Rest.NEWER);
    run.until(() -> run.kubernetes.storeMembers.containsKey("demo-7"));
    run.volume("demo-5").cutOff = !secondReturns;
    run.pass(Duration.ofMinutes(15));

    assertThat(run.sim.world.store.voters()).hasSize(replicas);
  }

  @Test
  void crashLoopingVoter_isKeptToSettleATie() {
    var run = new Run(Clients.TLS, true);
    run.sim.world.unfinishedHash = Optional.of(new Hash.Running());
    run.kept.add("demo-3");
    run.volume("demo-3").failsWith = 1;
    run.corrupt("demo-2");

    run.pass(Duration.ofMinutes(6));
  }

  @Test
  void deadVoterThatWaitsForHashes_holdsUpNoOtherReplacement() {
    var run = new Run(Clients.TLS, true);
    var world = run.sim.world;
    run.kubernetes.nodes = 10;
    run.scale(5);
    world.unfinishedHash = Optional.of(new Hash.Running());
    run.corrupt("demo-3");
    run.kubernetes.deadNodes.put(run.volume("demo-2").node, world.now);
    run.volume("demo-3").failsWith = 1;
    run.pass(Duration.ofMinutes(8));
    world.ask(OperationType.REPLACE_MEMBER, "demo-3");
    run.pass(Duration.ofMinutes(5));

    assertThat(world.members()).contains("demo-2").doesNotContain("demo-3");
  }

  @Test
  void requestThatWaitsForCorrupt_isNamedAsTheObstacle() {
    var run = new Run(Clients.TLS, true);
    var world = run.sim.world;
    world.replacesAutomatically = false;
    world.follow(true, List.of());
    run.corrupt("demo-2");
    world.ask(OperationType.REPLACE_MEMBER, "demo-3");
    run.pass(Duration.ofMinutes(1));

    assertThat(
            CorruptionRules.obstacle(new Situation(world.desired, world.observe())).orElseThrow())
        .contains("delete StoreOperation", "kvorum replace");
  }

  @Test
  void scalingDownDuringCorrupt_keepsASoundVoter() {
    var run = new Run(Clients.TLS, true);
    run.corrupt("demo-1");
    run.lose("demo-2");
    run.scale(1);

    assertThat(run.sim.world.members()).doesNotContain("demo-1");
  }

  @Test
  void deadVoterDuringCorrupt_holdsUpNoScaling() {
    for (int size : List.of(3, 7)) {
      var run = new Run(Clients.TLS, true);
      run.kubernetes.nodes = 10;
      run.kubernetes.mostPods = 10;
      run.scale(5);
      run.replicas = size;
      run.edit(Clients.TLS, Rest.VALID);
      run.until(() -> size == 3 || run.last instanceof Step.CreatePod);
      run.corrupt("demo-3");
      run.kubernetes.deadNodes.put(run.volume("demo-2").node, run.sim.world.now);
      run.withoutOperator();

      run.until(() -> run.last instanceof Step.Done && !run.sim.world.store.isCorrupt());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void drainedCanary_doesNotPassAWrongEditOn(int lost) {
    var run = new Run(Clients.TLS, true);
    run.drain("demo-3");
    run.pass(Duration.ofMinutes(1));
    run.edit(Clients.TLS, Rest.WRONG);
    run.pass(Duration.ofMinutes(1));
    run.sim.world.members().stream().limit(lost).forEach(run::lose);

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void drainedCanaryOfAWokenCluster_doesNotPassAWrongEditOn() {
    var run = new Run(Clients.TLS, true);
    run.scale(0);
    run.drain("demo-3");
    run.replicas = 3;
    run.edit(Clients.TLS, Rest.VALID);
    run.pass(Duration.ofMinutes(3));
    run.edit(Clients.TLS, Rest.WRONG);
    run.pass(Duration.ofMinutes(3));
    run.lose("demo-1");
    run.lose("demo-2");

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void drainedCanaryWithoutAPod_staysTheCanary() {
    var run = new Run(Clients.TLS, true);
    run.drain("demo-3");
    run.pass(Duration.ofMinutes(1));
    run.edit(Clients.TLS, Rest.WRONG);
    run.until(() -> run.last instanceof Step.DeletePod);
    run.lose("demo-1");

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void cutOffVoterThatMustKeepItsPod_doesNotHoldUpAnEdit() {
    var run = new Run(Clients.TLS, true);
    run.cutOffVersion("1.0.0");
    run.withoutOperator();
    Objects.requireNonNull(run.kubernetes.volumes.get("demo-2")).terminating = true;
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(run.sim.world::hasQuorum);
  }

  @Test
  void twoOfFiveInACordonedPool_followAnEditToAnother() {
    var run = new Run(Clients.TLS, true);
    run.kubernetes.nodes = 10;
    run.kubernetes.volumesMove = true;
    run.scale(5);
    run.kept.addAll(run.sim.world.members());
    run.kubernetes.unplaceable.add(
        Objects.requireNonNull(run.kubernetes.pods.get("demo-1")).template);
    run.drain("demo-1");
    run.drain("demo-2");
    run.pass(Duration.ofMinutes(1));
    run.edit(Clients.TLS, Rest.NEWER);

    run.until(() -> run.last instanceof Step.Done);
  }

  @Test
  void tlsThatWasTurnedOnInHibernation_holdsFromTheFirstPod() {
    var run = new Run(Clients.PLAINTEXT, true);
    run.sim.apply(((ObjectNode) run.spec(Rest.VALID)).put("replicas", 0));
    run.until(() -> run.last instanceof Step.Done);
    run.edit(Clients.REQUIRED, Rest.VALID);
    run.until(run::votersHavePods);
    run.withoutOperator();

    assertThat(run.ran.values()).containsOnly(Clients.REQUIRED);
  }

  @Test
  void undoneEdit_leavesARecreatedPodAlone() {
    var run = new Run(Clients.OPTIONAL, true);
    run.edit(Clients.REQUIRED, Rest.REJECTED);
    run.recreate("demo-1");
    var pod = run.kubernetes.pods.get("demo-1");
    run.edit(Clients.OPTIONAL, Rest.VALID);
    run.until(() -> run.last instanceof Step.Done);

    assertThat(run.kubernetes.pods.get("demo-1")).isSameAs(pod);
  }

  @Test
  void anyEditsAndFaults_keepTlsAndAQuorum() {
    Seeds.forEach(
        Effort.choose(20, 500),
        random -> {
          var run = new Run(any(random, List.of(Clients.values())), random.nextBoolean());
          for (int event = 0; event < 14; event++) {
            run.disturb(random);
            run.steps(random);
          }
          run.heal();
          run.until(() -> run.sim.world.hasQuorum() && run.votersHavePods());
          run.edit(run.asked, Rest.VALID);
          run.until(() -> run.last instanceof Step.Done);
        });
  }

  @Test
  void brokenOldSettings_areCuredByAnEdit() {
    Seeds.forEach(
        Effort.choose(20, 220),
        random -> {
          Run run = disturbed(random, "1.0.0", List.of(Rest.values()));
          run.edit(run.asked, Rest.NEWER);
          run.until(() -> run.last instanceof Step.Done);
        });
  }

  @Test
  void brokenNewSettings_keepTheQuorumAndCanBeUndone() {
    Seeds.forEach(
        Effort.choose(20, 220),
        random -> {
          Run run =
              disturbed(
                  random, "1.0.1", List.of(Rest.NEWER, Rest.NEWER, Rest.WRONG, Rest.REJECTED));
          run.pass(Duration.ofMinutes(15));
          run.until(() -> run.wakes || run.sim.world.hasQuorum());
          run.edit(run.asked, Rest.VALID);
          run.until(() -> run.last instanceof Step.Done);
        });
  }

  @Test
  void cutOffVoters_areReplacedWhicheverSettingsAreBroken() {
    Seeds.forEach(Effort.choose(6, 40), LostPodSimulationTest::replaceCutOffVoters);
  }

  private static void replaceCutOffVoters(RandomGenerator random) {
    var run = new Run(Clients.TLS, true);
    var world = run.sim.world;
    int size = any(random, List.of(3, 5));
    run.kubernetes.nodes = 10;
    run.scale(size);
    world.getsConfirmation = true;
    Rest sound = any(random, List.of(Rest.VALID, Rest.NEWER));
    run.breakNewPods(
        sound == Rest.VALID ? "1.0.1" : "1.0.0", any(random, List.of(Defect.values())));
    world.members().stream().limit(size / 2).forEach(member -> run.volume(member).cutOff = true);
    world.members().stream().skip(size / 2).forEach(run.kept::add);
    run.edit(Clients.TLS, Rest.NEWER);
    run.until(() -> run.last instanceof Step.RemoveMember);
    run.steps(random);
    run.edit(Clients.TLS, any(random, List.of(Rest.VALID, Rest.NEWER, Rest.REJECTED)));
    run.steps(random);
    run.heal();
    run.replicas += 2 * random.nextInt(2);
    run.edit(Clients.TLS, Rest.NEWER);
    run.until(() -> !world.hasQuorum() || world.store.voters().size() >= size);
    run.require(world.hasQuorum(), "the quorum is lost");
    run.edit(Clients.TLS, sound);
    run.until(() -> run.last instanceof Step.Done);
  }

  private static Run disturbed(RandomGenerator random, String broken, List<Rest> edits) {
    var run = new Run(any(random, List.of(Clients.values())), true);
    run.mostWrongPods = Integer.MAX_VALUE;
    run.sim.world.getsConfirmation = random.nextBoolean();
    run.beginChange(random);
    run.kept.addAll(List.of("demo-1", "demo-2"));
    if (run.kubernetes.clusterRecord.lastReplacement() == null
        && new Situation(run.sim.world.desired, run.sim.world.observe()).replacement().isEmpty()) {
      run.kept.add("demo-3");
    }
    run.breakVersion(broken, any(random, List.of(Defect.values())));
    for (int events = random.nextInt(1, 10); events > 0; events--) {
      run.disturbPods(random, edits);
      run.steps(random);
    }
    run.uncordon();
    return run;
  }

  private static <T> T any(RandomGenerator random, List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  /// A cluster of three, whose Pods are checked as they are created.
  private static final class Run {
    private static final int MOST_STEPS = 1_000;

    final ManifestSimulation sim;
    final FakeKubernetes kubernetes;
    final Map<String, Clients> ran = new HashMap<>();
    final Map<String, Boolean> ranWithPeerTls = new HashMap<>();
    final List<String> history = new ArrayList<>();

    /// The members that must not be replaced.
    final List<String> kept = new ArrayList<>();

    /// The members that have had no Pod since the cluster hibernated.
    final Set<String> asleep = new HashSet<>();

    /// Whether the cluster has not been complete since it hibernated.
    boolean wakes;

    int replicas = 3;
    int mostWrongPods = 1;
    Clients asked;
    boolean asksForPeerTls;
    Step last = new Step.Wait("");

    Run(Clients clients, boolean peerTls) {
      asked = clients;
      asksForPeerTls = peerTls;
      sim =
          new ManifestSimulation(
              spec(Rest.VALID),
              (desired, seen) -> last = Planner.next(desired, seen).step(),
              false);
      kubernetes = sim.world.kubernetes;
      sim.settle();
      noteRunningPods();
    }

    private JsonNode spec(Rest rest) {
      String text =
          "spec: {replicas: %d, %s, tls: {client: {%s}, peer: {source: %s}}}"
              .formatted(replicas, rest.fields, asked.fields, asksForPeerTls ? "Operator" : "None");
      history.add(text);
      return Serialization.unmarshal(text, JsonNode.class).get("spec");
    }

    void edit(Clients clients, Rest rest) {
      asked = clients;
      sim.apply(spec(rest));
    }

    void scale(int size) {
      replicas = size;
      edit(asked, Rest.VALID);
      until(() -> last instanceof Step.Done);
    }

    FakeKubernetes.Volume volume(String member) {
      return Objects.requireNonNull(kubernetes.volumes.get(member));
    }

    void promoteSuccessorOfSlow(String member) {
      volume(member).slow = true;
      for (int round = 0; round < 8; round++) {
        withoutOperator();
        step();
      }
      until(() -> sim.world.store.voters().size() > replicas);
    }

    void corrupt(String... members) {
      List.of(members).forEach(member -> volume(member).wrongKeys = 1);
      FakeStore store = sim.world.store;
      store.alarms.add(new StoreAlarm(StoreAlarm.Type.CORRUPT, store.voters().getFirst().id()));
    }

    void disturb(RandomGenerator random) {
      String member = any(random, List.copyOf(kubernetes.volumes.keySet()));
      switch (random.nextInt(9)) {
        case 0, 1, 2, 3 -> {
          asksForPeerTls |= random.nextInt(4) == 0;
          edit(any(random, List.of(Clients.values())), any(random, List.of(Rest.values())));
        }
        case 4, 5, 6 -> lose(member);
        case 7 -> withoutOperator();
        default -> {
          heal();
          var volume = Objects.requireNonNull(kubernetes.volumes.get(member));
          volume.cutOff = random.nextBoolean();
          volume.slow = !volume.cutOff;
          history.add(member + (volume.cutOff ? " is cut off" : " is slow"));
        }
      }
    }

    void cutOffVersion(String version) {
      heal();
      breakVersion(version, Defect.CUT_OFF);
    }

    /// A Pod that runs already needs neither its image nor the scheduler.
    void breakVersion(String version, Defect defect) {
      breakNewPods(version, defect);
      kubernetes.pods.keySet().forEach(sim.onNewPod);
      sim.world.tick(Duration.ofSeconds(1));
    }

    void breakNewPods(String version, Defect defect) {
      history.add(version + " breaks: " + defect);
      sim.onNewPod =
          name -> {
            if (sim.pod(name).getSpec().getContainers().getFirst().getImage().contains(version)) {
              breakPod(name, defect);
            }
          };
    }

    void breakPod(String name, Defect defect) {
      var pod = Objects.requireNonNull(kubernetes.pods.get(name));
      switch (defect) {
        case IMAGE -> pod.defect = PodState.Problem.IMAGE;
        case UNSCHEDULABLE -> pod.defect = PodState.Problem.UNSCHEDULABLE;
        case CRASH -> {
          pod.exitsWith = 1;
          pod.running = false;
        }
        case CUT_OFF -> pod.cutOff = true;
      }
    }

    /// Stops at any step of a replacement or of scaling, or does neither.
    void beginChange(RandomGenerator random) {
      switch (random.nextInt(3)) {
        case 0 -> {
          Objects.requireNonNull(kubernetes.volumes.get("demo-3")).cutOff = true;
          until(() -> last instanceof Step.CreateStoreMember);
        }
        case 1 -> {
          replicas = 5;
          edit(asked, Rest.VALID);
        }
        default -> {}
      }
      steps(random);
      heal();
    }

    void disturbPods(RandomGenerator random, List<Rest> edits) {
      String member = any(random, List.copyOf(kubernetes.volumes.keySet()));
      switch (random.nextInt(12)) {
        case 0, 1, 2, 3 -> edit(any(random, List.of(Clients.values())), any(random, edits));
        case 4, 5, 6 -> lose(member);
        case 7 -> List.copyOf(kubernetes.pods.keySet()).forEach(this::lose);
        case 8 -> drain(member);
        case 9 -> uncordon();
        case 10 -> pass(Duration.ofMinutes(random.nextInt(1, 15)));
        default -> {
          sim.apply(((ObjectNode) spec(any(random, edits))).put("replicas", 0));
          pass(Duration.ofMinutes(5));
          if (last instanceof Step.Done) {
            asleep.addAll(kubernetes.storeMembers.keySet());
          }
          wakes = true;
          edit(any(random, List.of(Clients.values())), any(random, edits));
        }
      }
    }

    void drain(String member) {
      history.add(member + " is drained");
      kubernetes.cordoned.add(Objects.requireNonNull(kubernetes.volumes.get(member)).node);
      lose(member);
    }

    void uncordon() {
      history.add("no node is cordoned");
      kubernetes.cordoned.clear();
      sim.world.tick(Duration.ofSeconds(1));
    }

    void steps(RandomGenerator random) {
      for (int steps = random.nextInt(1 << random.nextInt(6)); steps > 0; steps--) {
        step();
      }
    }

    void pass(Duration time) {
      var end = sim.world.now.plus(time);
      until(() -> last instanceof Step.Done || sim.world.now.isAfter(end));
    }

    void heal() {
      for (var volume : kubernetes.volumes.values()) {
        volume.cutOff = false;
        volume.slow = false;
      }
    }

    void withoutOperator() {
      for (int second = 0; second < 30; second++) {
        sim.world.tick(Duration.ofSeconds(1));
      }
      noteRunningPods();
    }

    private void lose(String member) {
      history.add(member + " loses its Pod");
      kubernetes.pods.remove(member);
      sim.world.tick(Duration.ofSeconds(1));
      noteRunningPods();
    }

    Clients recreate(String member) {
      lose(member);
      until(() -> sim.world.runs(member));
      return Clients.of(sim.pod(member));
    }

    boolean votersHavePods() {
      return sim.world.observe().members().stream()
          .noneMatch(m -> m.record().phase().votes() && m.pod() instanceof PodState.Absent);
    }

    void until(BooleanSupplier done) {
      int steps = 0;
      do {
        require(steps++ < MOST_STEPS, "the cluster is stuck");
        if (steps > 30 && last instanceof Step.Wait) {
          sim.world.tick(Duration.ofSeconds(30));
        }
        step();
      } while (!done.getAsBoolean());
    }

    void step() {
      sim.run(Duration.ofMillis(1));
      String line = "  " + last.action() + " " + last.text();
      if (!line.equals(history.getLast())) {
        history.add(line);
      }
      wakes &= !kubernetes.clusterRecord.lastSeen().complete();
      require(kubernetes.volumes.keySet().containsAll(kept), "a copy is given up");
      if (last instanceof Step.CreatePod && kubernetes.pods.containsKey(last.member())) {
        checkNewPod(last.member());
      }
      noteRunningPods();
    }

    private void checkNewPod(String member) {
      Pod pod = sim.pod(member);
      Clients got = Clients.of(pod);
      history.add("    " + pod.getSpec().getContainers().getFirst().getImage() + " " + got);
      require(!asleep.remove(member) || got.compareTo(asked) >= 0, "it wakes with weak TLS");
      require(
          got.compareTo(asked) >= 0 || got.compareTo(ran.getOrDefault(member, got)) >= 0,
          "client TLS is weakened");
      require(
          MemberArguments.encryptsToPeers(pod) || !ranWithPeerTls.getOrDefault(member, false),
          "peer TLS is weakened");
      long wrong =
          kubernetes.pods.values().stream()
              .filter(each -> each.role == PodState.Role.VOTER)
              .filter(each -> each.defect == PodState.Problem.IMAGE)
              .count();
      require(wrong <= mostWrongPods, "a wrong edit has reached a quorum");
    }

    private void noteRunningPods() {
      for (String member : kubernetes.pods.keySet()) {
        if (sim.world.runs(member)) {
          ran.put(member, Clients.of(sim.pod(member)));
          ranWithPeerTls.put(member, MemberArguments.encryptsToPeers(sim.pod(member)));
        }
      }
    }

    private void require(boolean holds, String violation) {
      if (!holds) {
        throw new AssertionError(violation + " after\n" + String.join("\n", history));
      }
    }
  }
}
