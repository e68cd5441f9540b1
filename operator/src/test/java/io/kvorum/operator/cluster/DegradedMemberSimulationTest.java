package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Health;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.Step;
import io.kvorum.testkit.Seeds;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// What the operator does about a member that has found itself degraded.
@Tag("slow")
final class DegradedMemberSimulationTest {
  private final FaultScenario scenario = scenario(new SplittableRandom(1));
  private final ClusterSimulation world = scenario.world;

  private static FaultScenario scenario(RandomGenerator random) {
    var scenario =
        new FaultScenario(
            random, (desired, seen) -> Planner.next(desired, seen).step(), seen -> seen);
    scenario.world.getsConfirmation = true;
    return scenario;
  }

  @BeforeEach
  void form() {
    scenario.discardsDamage = false;
    world.kubernetes.nodes = 4;
    world.scale(3);
    scenario.calmDown();
    scenario.idle = Duration.ofSeconds(5);
  }

  @Test
  void slowVoter_isReported_andLeavesAfterItsSuccessorVotes() {
    world.afterTick = () -> assertThat(world.copies()).isGreaterThanOrEqualTo(3);
    StoreClusterStatus before = scenario.status.saved();
    int node = world.nodeOf("demo-2");
    volume("demo-2").slow = true;
    runMinutes(1);
    StoreClusterStatus status = Objects.requireNonNull(scenario.status.saved());
    assertThat(StatusBuilder.news(before, status))
        .map(Finding::message)
        .singleElement()
        .asString()
        .contains("demo-2", "it is degraded: evidence", "replaces it at");
    assertThat(status.members())
        .map(MemberStatus::degradation)
        .containsExactly(null, "evidence", null);
    assertThat(world.members()).hasSize(3);
    runMinutes(3);
    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-4");
    assertThat(world.nodeOf("demo-4")).isNotEqualTo(node);
    scenario.status.requireHealthy();
  }

  @Test
  void cutOffVoter_isReplacedAfterTheSameTime() {
    volume("demo-2").cutOff = true;
    runMinutes(1);
    scenario.status.requireReason(ConditionType.DEGRADED, Reason.MEMBER_DEGRADED);
    runMinutes(3);
    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-4");
  }

  @Test
  void editBesideACutOffVoter_doesNotDelayItsReplacement() {
    volume("demo-2").cutOff = true;
    runMinutes(1);

    edit();
    runMinutes(3);

    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-4");
    assertThat(world.kubernetes.pods.values()).allMatch(pod -> pod.template.equals("new"));
  }

  private void requireReplaced(String member) {
    scenario.idle = Duration.ofSeconds(20);
    runMinutes(45);
    assertThat(world.members()).doesNotContain(member);
    assertThat(world.converged()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"t1", "fixed"})
  void canaryThatAnEditCutOff_keepsItsCopyUntilTheNextEdit(String next) {
    DesiredState.Templates old = world.desired.templates();
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    scenario.awaitHealthyVoters(_ -> world.serves("demo-3"));
    world.afterTick = this::cutOffNewPods;
    cutOffNewPods();
    runMinutes(15);
    world.use(world.desired.peerScheme(), new DesiredState.Templates(next, old.https()));
    runMinutes(3);
    assertThat(world.nextName()).isEqualTo("demo-4");
    assertThat(world.converged()).isTrue();
  }

  /// A slow start does not count towards the time that it gets to find the others.
  @ParameterizedTest
  @ValueSource(ints = {0, 180})
  void canaryWhosePeerPortIsBlocked_stallsWithCauseAndNextStep(int secondsToStart) {
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    cutOffNewPods();
    Objects.requireNonNull(world.kubernetes.pods.get("demo-3")).next =
        world.now.plusSeconds(secondsToStart);
    scenario.awaitHealthyVoters(_ -> world.runs("demo-3"));
    runMinutes(1);
    assertThat(scenario.status.callsFor("demo-3")).isFalse();

    scenario.runFor(Duration.ofSeconds(90));

    scenario.status.requireReason(ConditionType.STALLED, Reason.NO_LEADER);
    StoreClusterStatus status = Objects.requireNonNull(scenario.status.saved());
    assertThat(status.health()).isEqualTo(Health.STALLED);
    assertThat(
            ConditionList.ifTrue(status.conditions(), ConditionType.STALLED)
                .orElseThrow()
                .message())
        .contains("demo-3", "it has no leader", "revert the last spec change", "port 2380");
    volume("demo-3").cutOff = false;
    runMinutes(3);
    scenario.status.requireHealthy();
    assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-3");
  }

  /// Its leader's heartbeats arrive, but its own reads get no answer.
  @Test
  void canaryWhosePeerPortIsBlockedOneWay_stallsAndProvesNothing() {
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    volume("demo-3").failsProbes = true;
    runMinutes(3);

    scenario.status.reportAfterWaiting();
    assertThat(Objects.requireNonNull(scenario.status.saved()).health()).isEqualTo(Health.STALLED);
    assertThat(Stall.of(world.desired, world.observe()).orElseThrow().why())
        .contains("it does not become ready", "revert the last spec change", "port 2380");
    assertThat(world.kubernetes.clusterRecord.lastSeen().podSettings()).isNotEqualTo("new");
    volume("demo-3").failsProbes = false;
    runMinutes(3);
    scenario.status.requireHealthy();
  }

  /// Of two members, neither is ready without the other's answers.
  @ParameterizedTest
  @CsvSource({"1, false", "2, false", "2, true", "5, false"})
  void unreadyCanary_stallsAClusterOfAnySize_untilTheEditIsUndone(
      int replicas, boolean affectsAll) {
    resize(replicas);
    DesiredState.Templates old = world.desired.templates();
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    world.afterTick =
        () -> {
          var pods = world.kubernetes.pods;
          boolean any = pods.values().stream().anyMatch(pod -> pod.template.equals("new"));
          pods.forEach((name, pod) ->
              volume(name).failsProbes = affectsAll ? any : pod.template.equals("new"));
        };
    world.afterTick.run();
    runMinutes(1);
    assertThat(Stall.of(world.desired, world.observe())).isEmpty();
    runMinutes(2);

    assertThat(Stall.of(world.desired, world.observe()).map(Stall::why).orElse("none"))
        .contains("it does not become ready", "revert the last spec change");
    scenario.status.requireStalled();
    world.use(world.desired.peerScheme(), old);
    runMinutes(3);
    scenario.status.requireHealthy();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5})
  void silentCanary_stallsAClusterOfAnySize(int replicas) {
    resize(replicas);
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    world.kubernetes.pods.forEach(
        (name, pod) -> volume(name).missesCalls = pod.template.equals("new"));
    runMinutes(6);

    scenario.status.requireStalled();
  }

  @Test
  void clusterThatWakesUnreadyWithAnEdit_stalls() {
    resize(3);
    world.scale(0);
    runMinutes(1);
    edit();
    world.kubernetes.volumes.values().forEach(volume -> volume.failsProbes = true);
    world.scale(3);
    runMinutes(3);

    scenario.status.requireReason(ConditionType.STALLED, Reason.POD_NOT_READY);
  }

  private void resize(int replicas) {
    world.namesPodSettings = true;
    world.kubernetes.nodes = 7;
    world.scale(replicas);
    runMinutes(3);
  }

  /// The Pod has the verdict from before until the scheduler tries again.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void uncordonAfterAnEdit_stallsOnlyIfTheSchedulerKeepsRejectingThePod(boolean anotherIsCordoned) {
    resize(3);
    int node = world.nodeOf("demo-3");
    world.kubernetes.cordoned.addAll(anotherIsCordoned ? List.of(node, 6) : List.of(node));
    assertThat(world.evict("demo-3")).isTrue();
    edit();
    runMinutes(1);

    world.kubernetes.cordoned.remove(node);
    scenario.status.reportNow();
    assertThat(Objects.requireNonNull(scenario.status.saved()).health()).isEqualTo(Health.DEGRADED);

    world.kubernetes.unplaceable.add("new");
    world.tick(Duration.ofSeconds(1));
    scenario.status.requireReason(ConditionType.STALLED, Reason.UNSCHEDULABLE);
  }

  /// The edit gives its Pod a label or a proxy that keeps the operator out.
  @Test
  void canaryThatTheOperatorCannotReach_stalls() {
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    volume("demo-3").missesCalls = true;
    runMinutes(1);
    assertThat(Stall.of(world.desired, world.observe())).isEmpty();
    runMinutes(2);

    assertThat(Stall.of(world.desired, world.observe()).map(Stall::why).orElse("none"))
        .contains("the operator cannot reach it", "revert the last spec change");
    volume("demo-3").missesCalls = false;
    runMinutes(3);
    scenario.status.requireHealthy();
    assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-3");
  }

  @Test
  void laterMemberOfARolloutThatStaysUnready_isReplaced() {
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    volume("demo-2").failsProbes = true;
    requireReplaced("demo-2");
  }

  @ParameterizedTest
  @ValueSource(classes = {Step.CreateStoreMember.class, Step.RemoveMember.class})
  void podThatIsLostBeforeTheCanarysSuccessorHasOne_keepsTheOldSettings(Class<?> moment) {
    edit();
    scenario.awaitHealthyVoters(Step.DeletePod.class::isInstance);
    world.kubernetes.pods.remove("demo-3");
    world.kubernetes.volumes.remove("demo-3");
    world.tick(Duration.ofSeconds(1));
    scenario.idle = Duration.ofSeconds(20);
    scenario.awaitHealthyVoters(moment::isInstance);

    world.kubernetes.pods.remove("demo-1");
    world.tick(Duration.ofSeconds(1));
    scenario.awaitHealthyVoters(_ -> world.kubernetes.pods.containsKey("demo-1"));

    assertThat(Objects.requireNonNull(world.kubernetes.pods.get("demo-1")).template)
        .isEqualTo("t1");
  }

  @Test
  void lastVoterWithOldSettings_thatIsCutOffDuringAnotherUpdate_isReplaced() {
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    world.getsConfirmation = false;
    volume("demo-1").cutOff = true;
    requireReplaced("demo-1");
  }

  @ParameterizedTest
  @CsvSource({
    "source: Operator, source: None, source: Operator, 3Gi, https",
    "source: Operator, source: None, source: Operator, 1Gi, https",
    "source: None, source: None, source: Operator, 3Gi, http"
  })
  void lostPod_hasTheClientTlsThatBothTheSpecAndAnOlderPodHave(
      String first, String second, String third, String limit, String scheme) {
    String fields =
        "tls: {client: {%s}}, resources: {requests: {memory: 2Gi}, limits: {memory: %s}}";
    var real =
        new ManifestSimulation(
            spec(fields.formatted(first, "2Gi")),
            (desired, seen) -> Planner.next(desired, seen).step(),
            false);
    real.run(Duration.ofMinutes(5));
    FakeKubernetes kubernetes = real.world.kubernetes;
    String proven = kubernetes.clusterRecord.lastSeen().podSettings();
    real.apply(spec(fields.formatted(second, "4Gi")));
    while (Objects.equals(proven, kubernetes.clusterRecord.lastSeen().podSettings())) {
      real.run(Duration.ofMillis(1));
    }
    real.apply(spec(fields.formatted(third, limit)));
    // A limit below the request is rejected, so it gets no canary.
    if (!limit.equals("1Gi")) {
      while (kubernetes.pods.containsKey("demo-3")) {
        real.run(Duration.ofMillis(1));
      }
      Objects.requireNonNull(kubernetes.volumes.get("demo-3")).cutOff = true;
    }
    real.run(Duration.ofMinutes(1));

    kubernetes.pods.remove("demo-1");
    real.world.tick(Duration.ofSeconds(1));
    real.run(Duration.ofMinutes(30));

    assertThat(real.world.hasQuorum()).isTrue();
    assertThat(real.pod("demo-1").getSpec().getContainers().getFirst().getArgs())
        .contains("--listen-client-urls=" + scheme + "://0.0.0.0:2379");
  }

  private static JsonNode spec(String fields) {
    return Serialization.unmarshal("spec: {version: 1.0.0, " + fields + "}", JsonNode.class)
        .get("spec");
  }

  @Test
  void votersThatOneEditCutOff_doNotProveItForEachOther() {
    world.kubernetes.nodes = 7;
    world.scale(5);
    scenario.calmDown();
    scenario.idle = Duration.ofSeconds(5);
    edit();
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    scenario.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    world.afterTick = this::cutOffNewPods;
    cutOffNewPods();
    runMinutes(20);
    assertThat(world.kubernetes.volumes)
        .containsOnlyKeys("demo-1", "demo-2", "demo-3", "demo-4", "demo-5");
  }

  private void cutOffNewPods() {
    world.kubernetes.pods.forEach((name, pod) -> volume(name).cutOff = pod.template.equals("new"));
  }

  @Test
  void voterThatIsCutOffDuringItsMove_isReplaced() {
    world.forbidden = Step.Promote.class::isInstance;
    volume("demo-2").slow = true;
    runMinutes(4);
    volume("demo-2").cutOff = true;
    world.forbidden = _ -> false;
    requireReplaced("demo-2");
  }

  /// Otherwise a later scale-down would treat its volume as `whenReplaced` says.
  @ParameterizedTest
  @ValueSource(classes = {Step.CreateVolume.class, Step.CreatePod.class})
  void voterWhoseMoveWasGivenUp_doesNotCountAsReplaced(Class<?> rejected) {
    world.forbidden = rejected::isInstance;
    volume("demo-2").slow = true;
    runMinutes(6);
    volume("demo-2").slow = false;
    runMinutes(3);

    assertThat(world.kubernetes.clusterRecord.lastFailedMove()).isNotNull();
    assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-3");
    assertThat(world.kubernetes.clusterRecord.lastReplacement()).isNull();
    assertThat(world.observe().members()).allMatch(each -> each.record().removalCause() == null);
  }

  /// The world keeps a volume on a scale-down, and deletes it after a replacement.
  @ParameterizedTest
  @CsvSource({"false, 2, true", "true, 2, true", "false, 3, false", "true, 3, false"})
  void volumeOfAVoterWhoseReplacementHasBegun_isKeptIfAScaleDownRemovesIt(
      boolean cutOff, int replicas, boolean isKept) {
    world.keepsOnScaleDown = true;
    world.follow(true, List.of());
    volume("demo-2").slow = !cutOff;
    volume("demo-2").cutOff = cutOff;
    scenario.awaitHealthyVoters(_ -> world.kubernetes.storeMembers.containsKey("demo-4"));

    world.scale(replicas);
    runMinutes(3);

    assertThat(world.members()).hasSize(replicas).doesNotContain("demo-2");
    assertThat(world.kubernetes.volumes.containsKey("demo-2")).isEqualTo(isKept);
    assertThat(world.kubernetes.clusterRecord.lastReplacement() == null).isEqualTo(isKept);
  }

  @Test
  void scaleDownAsASuccessorIsPromoted_replacesNobodyElse() {
    world.keepsOnScaleDown = true;
    world.follow(true, List.of());
    volume("demo-2").cutOff = true;
    scenario.awaitHealthyVoters(Step.Promote.class::isInstance);

    world.scale(1);
    runMinutes(3);

    assertThat(world.members()).hasSize(1);
    assertThat(world.kubernetes.volumes).containsOnlyKeys("demo-1", "demo-3", "demo-4");
  }

  @Test
  void recovery_isRecordedWithAReason() {
    volume("demo-2").slow = true;
    runMinutes(1);
    volume("demo-2").slow = false;
    assertThat(Planner.next(world.desired, world.observe()).step().reason())
        .isEqualTo("its outage has ended");
  }

  @Test
  void shortSpells_doNotAddUp() {
    for (int spell = 0; spell < 8; spell++) {
      volume("demo-2").slow = spell % 2 == 0;
      runMinutes(1);
    }
    assertThat(world.nextName()).isEqualTo("demo-4");
  }

  @Test
  void secondReplacement_keepsItsDistance() {
    volume("demo-2").slow = true;
    runMinutes(4);
    volume("demo-3").slow = true;
    runMinutes(7);
    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-4");
    runMinutes(4);
    assertThat(world.members()).containsExactly("demo-1", "demo-4", "demo-5");
  }

  @Test
  void successorThatIsAsDegraded_isLeftToTheOwner() {
    world.afterTick =
        () ->
            world.kubernetes.volumes.forEach(
                (name, volume) -> volume.slow = !List.of("demo-1", "demo-3").contains(name));
    runMinutes(5);
    scenario.hurry();
    runMinutes(26 * 60);
    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-4");
    assertThat(world.nextName()).isEqualTo("demo-5");
    scenario.status.requireReason(ConditionType.STALLED, Reason.MEMBER_DEGRADED);
  }

  @Test
  void twoDegradedVotersWithDegradedSuccessors_areNotReplacedInTurns() {
    world.kubernetes.nodes = 7;
    world.scale(5);
    runMinutes(2);
    List<String> sound = List.of("demo-1", "demo-2", "demo-3");
    world.afterTick =
        () -> world.kubernetes.volumes.forEach((name, each) -> each.slow = !sound.contains(name));
    runMinutes(45);
    assertThat(world.nextName()).isEqualTo("demo-7");
    scenario.status.requireReason(ConditionType.STALLED, Reason.MEMBER_DEGRADED);

    world.afterTick = () -> {};
    volume("demo-6").slow = false;
    runMinutes(5);
    assertThat(world.members()).hasSize(5).contains("demo-6", "demo-7");
  }

  @Test
  void voterThatIsSuspendedAtTheEndOfAMove_doesNotLeaveTheQuorumToTheDegradedOne() {
    volume("demo-3").slow = true;
    scenario.awaitHealthyVoters(_ -> world.store.voters().size() == 4);
    world.suspend("demo-2");
    runMinutes(5);
    assertThat(world.members()).containsExactly("demo-1", "demo-2", "demo-4");
  }

  @Test
  void successorThatIsCutOff_isReplaced() {
    volume("demo-2").slow = true;
    runMinutes(4);
    volume("demo-4").cutOff = true;
    runMinutes(12);
    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-5");
  }

  @Test
  void twoOfFiveCutOff_areBothReplaced() {
    world.kubernetes.nodes = 7;
    world.scale(5);
    runMinutes(2);
    volume("demo-2").cutOff = true;
    volume("demo-5").cutOff = true;
    runMinutes(15);
    assertThat(world.members()).hasSize(5).doesNotContain("demo-2", "demo-5");
    scenario.status.requireHealthy();
  }

  @Test
  void degradedVoterThatMissesCalls_keepsItsSuccessor() {
    missCallsDuringAMove("demo-2", 4);
  }

  @Test
  void longMove_outlastsMissedCalls() {
    missCallsDuringAMove("demo-3", 15);
  }

  private void missCallsDuringAMove(String voter, int afterMinutes) {
    world.forbidden = Step.Promote.class::isInstance;
    volume("demo-2").slow = true;
    runMinutes(afterMinutes);
    volume(voter).missesCalls = true;
    scenario.runFor(Duration.ofSeconds(5));
    volume(voter).missesCalls = false;
    world.forbidden = _ -> false;
    runMinutes(2);
    assertThat(world.members()).containsExactly("demo-1", "demo-3", "demo-4");
  }

  @Test
  void manualMode_replacesNobody_andStillRollsOut() {
    world.replacesAutomatically = false;
    world.follow(true, List.of());
    volume("demo-3").slow = true;
    runMinutes(12);
    assertThat(scenario.status.callsFor("demo-3")).isTrue();
    edit();
    runMinutes(5);
    assertThat(world.nextName()).isEqualTo("demo-4");
    assertThat(world.kubernetes.pods.values()).allMatch(pod -> pod.template.equals("new"));
  }

  @Test
  void editThatMakesAMemberDegraded_goesNoFurtherThanItsSuccessor() {
    world.afterTick =
        () ->
            world.kubernetes.pods.forEach(
                (name, pod) -> volume(name).slow = pod.template.equals("new"));
    edit();
    runMinutes(15);
    assertThat(world.kubernetes.pods.values())
        .filteredOn(pod -> pod.template.equals("new"))
        .hasSize(1);
    assertThat(world.nextName()).isEqualTo("demo-5");
    assertThat(scenario.status.callsFor("demo-4")).isTrue();
  }

  @Test
  void drainOfASoundVoter_waitsOnlyForTheReplacement() {
    volume("demo-2").slow = true;
    world.kubernetes.cordoned.add(world.nodeOf("demo-3"));
    assertThat(world.evict("demo-3")).isFalse();
    runMinutes(4);
    assertThat(world.evict("demo-3")).isTrue();
  }

  @Test
  void scalingDown_removesTheDegradedVoter() {
    volume("demo-2").slow = true;
    world.scale(2);
    runMinutes(1);
    assertThat(world.members()).containsExactly("demo-1", "demo-3");
  }

  @Test
  void degradationAmongOtherFaults_costsNeitherQuorumNorData() {
    Seeds.forEach(
        30,
        random -> {
          FaultScenario faults = scenario(random);
          var volumes = faults.world.kubernetes.volumes.values();
          faults.world.scale(3);
          faults.calmDown();
          faults.beTurbulent(
              () -> volumes.forEach(volume -> volume.slow ^= random.nextInt(120) == 0));
          faults.undoEdits();
          faults.runFor(Duration.ofMinutes(5));
          volumes.forEach(volume -> volume.slow = false);
          faults.calmDown();
        });
  }

  /// The fault never ends. Only for a canary that is cut off may the status call a person.
  @Test
  void degradationAmongEditsAndScaling_endsOrCallsAPerson() {
    Seeds.forEach(
        40,
        random -> {
          FaultScenario faults = scenario(random);
          ClusterSimulation world = faults.world;
          faults.discardsDamage = false;
          world.getsConfirmation = random.nextInt(4) > 0;
          world.kubernetes.nodes = 7;
          world.scale(random.nextInt(3, 6));
          faults.calmDown();
          faults.idle = Duration.ofSeconds(5);

          changeAtRandom(faults, random);
          List<String> serving = world.members().stream().filter(world::serves).toList();
          String victim = serving.get(random.nextInt(serving.size()));
          var volume = Objects.requireNonNull(world.kubernetes.volumes.get(victim));
          volume.cutOff = random.nextBoolean();
          volume.slow = !volume.cutOff;
          world.tick(Duration.ofMillis(100));
          // With settings of its own it tries the next ones first, and then is not degraded.
          String own = Objects.requireNonNull(world.kubernetes.pods.get(victim)).template;
          boolean retries =
              volume.cutOff
                  && world.kubernetes.pods.values().stream()
                          .filter(pod -> pod.template.equals(own))
                          .count()
                      == 1;
          Instant limit =
              world.now.plus(Duration.ofMinutes(world.getsConfirmation && !retries ? 6 : 16));
          world.afterTick =
              () ->
                  assertThat(world.now.isBefore(limit) || !world.members().contains(victim))
                      .as("%s is replaced in time: %s", victim, faults.status.saved())
                      .isTrue();
          changeAtRandom(faults, random);

          faults.awaitHealthyVoters(
              _ -> !world.members().contains(victim) || faults.status.callsFor(victim));
          world.afterTick = () -> {};
          if (world.members().contains(victim)) {
            assertThat(volume.cutOff && isAloneWithNewSettings(world, victim))
                .as("a false alarm: %s", faults.status.saved())
                .isTrue();
            faults.status.requireStalled();
            world.ask(OperationType.REPLACE_MEMBER, victim);
            faults.awaitHealthyVoters(_ -> !world.members().contains(victim));
          }
          faults.calmDown();
          assertThat(world.kubernetes.pods.values())
              .allMatch(pod ->
                  pod.template.equals(world.desired.templates().of(world.desired.peerScheme())));
        });
  }

  private static boolean isAloneWithNewSettings(ClusterSimulation world, String member) {
    var next = world.desired.templates();
    return world.kubernetes.pods.entrySet().stream()
        .filter(pod -> List.of(next.http(), next.https()).contains(pod.getValue().template))
        .map(pod -> pod.getKey())
        .toList()
        .equals(List.of(member));
  }

  private static void changeAtRandom(FaultScenario faults, RandomGenerator random) {
    for (int left = random.nextInt(4); left > 0; left--) {
      if (random.nextInt(3) == 0) {
        faults.world.scale(random.nextInt(3, 6));
      } else {
        faults.renew();
      }
      int meanPasses = random.nextInt(1, 25);
      faults.awaitHealthyVoters(_ -> random.nextInt(meanPasses) == 0);
    }
  }

  private void edit() {
    world.use(world.desired.peerScheme(), new DesiredState.Templates("new", "new with TLS"));
  }

  private void runMinutes(int minutes) {
    scenario.runFor(Duration.ofMinutes(minutes));
  }

  private FakeKubernetes.Volume volume(String member) {
    return Objects.requireNonNull(world.kubernetes.volumes.get(member));
  }
}
