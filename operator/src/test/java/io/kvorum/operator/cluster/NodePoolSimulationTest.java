package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.ConditionType;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Step;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Members whose next Pod cannot run where their volume is. The [OrdinaryWorld] mixes these events
/// with all others; here each has its own bounds.
@Tag("slow")
final class NodePoolSimulationTest {
  private static final List<String> FIRST = List.of("demo-1", "demo-2", "demo-3");

  private final ClusterSimulation sim = new ClusterSimulation(3, false);
  private final FakeKubernetes kubernetes = sim.kubernetes;
  private final List<Step> steps = new ArrayList<>();
  private Step last = new Step.Wait("");
  private int fewestHealthyVoters;

  /// Whether an autoscaler has told the unschedulable Pods of a node.
  private boolean nodeOrdered;

  private Instant start = Instant.EPOCH;

  NodePoolSimulationTest() {
    sim.namesPodSettings = true;
    kubernetes.nodes = 7;
  }

  @ParameterizedTest
  @CsvSource({
    "1, local, ready, seen",
    "3, local, ready, seen",
    "3, local, late, seen",
    "3, local, late, hidden",
    "3, zonal, late, seen",
    "5, local, ready, hidden"
  })
  void newPool_movesEachMember_andStopsNone(int size, String volumes, String nodes, String seen) {
    form(size, volumes, seen);

    pool(nodes).select("@new");
    settle();

    assertThat(fewestHealthyVoters).isEqualTo(size);
    assertThat(sim.members().stream().map(sim::nodeOf))
        .doesNotHaveDuplicates()
        .allMatch(node -> kubernetes.selects("@new", node));
    assertThat(elapsed()).isLessThan(Duration.ofMinutes(2L * size));
  }

  @Test
  void poolWithOneNode_takesAllMembers() {
    form(3, "local", "seen");
    kubernetes.provide(kubernetes.planNode("@new"), false);

    sim.use(Scheme.HTTP, "t", "@new");
    settle();

    assertThat(fewestHealthyVoters).isEqualTo(3);
    assertThat(sim.members()).doesNotContainAnyElementsOf(FIRST);
  }

  @Test
  void poolThatDoesNotExist_costsNoMember() {
    form(3, "local", "seen");

    sim.use(Scheme.HTTP, "t", "@missing");
    runFor(Duration.ofMinutes(25));
    sim.use(Scheme.HTTP, "t1", "");
    settle();

    assertThat(fewestHealthyVoters).isEqualTo(3);
    assertThat(sim.members()).isEqualTo(FIRST);
  }

  @Test
  void successorThatIsNotReady_stopsTheMoves() {
    form(3, "local", "seen");
    sim.afterTick =
        () -> kubernetes.volumes.forEach((name, each) -> each.failsProbes = !FIRST.contains(name));

    pool("ready").select("@new");
    runFor(Duration.ofMinutes(30));

    assertThat(sim.members()).filteredOn(FIRST::contains).hasSize(2);
    assertThat(last.reason()).isEqualTo("waiting for the Pod of demo-4 to be ready");
  }

  @Test
  void outageOfAWebhook_costsNoSuccessor() {
    form(3, "local", "seen");
    pool("ready").select("@new");
    runUntil(() -> last instanceof Step.CreatePod);

    kubernetes.rejected.add(sim.desired.templates().http());
    runFor(Duration.ofMinutes(1));
    kubernetes.rejected.clear();
    settle();

    assertThat(sim.members()).containsExactly("demo-4", "demo-5", "demo-6");
  }

  @Test
  void move_beginsOnlyInAWindow_andEndsAfterIt() {
    form(3, "local", "seen");
    var opens = LocalTime.of(1, 0);
    var window =
        new MaintenanceWindow(
            Set.of(DayOfWeek.values()), opens, Duration.ofMinutes(1), ZoneOffset.UTC);
    sim.follow(true, List.of(window));

    pool("late").select("@new");
    runUntil(() -> MaintenanceWindow.isOpen(List.of(window), sim.now.plusSeconds(10)));
    assertThat(sim.members()).isEqualTo(FIRST);
    runFor(Duration.ofMinutes(10));

    assertThat(sim.members()).hasSize(3).filteredOn(FIRST::contains).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void podsThatAreLostDuringTheMoves_returnWithTheOldSettings(int size) {
    form(size, "local", "seen");
    pool("ready").select("@new");
    runUntil(() -> last instanceof Step.Promote);

    List<String> old = FIRST.subList(0, size);
    old.forEach(kubernetes.pods::remove);
    settle();

    assertThat(sim.members()).doesNotContainAnyElementsOf(old);
  }

  @Test
  void clusterThatWakesWithANewPool_startsInTheOldOne() {
    form(3, "local", "seen");
    sim.scale(0);
    runFor(Duration.ofMinutes(1));

    pool("ready").select("@new");
    sim.scale(3);
    settle();

    assertThat(sim.members()).doesNotContainAnyElementsOf(FIRST);
  }

  /// Other Pods have taken the room that the edit asks for, which only the scheduler knows.
  @Test
  void restartsThatFindNoRoom_areReplacedWithoutAPause() {
    form(3, "local", "seen");
    FIRST.forEach(name -> kubernetes.tooSmallFor.put(sim.nodeOf(name), "larger"));

    sim.use(Scheme.HTTP, "larger", "");
    settle();

    assertThat(fewestHealthyVoters).isEqualTo(2);
    assertThat(elapsed()).isLessThan(Duration.ofMinutes(9));
  }

  @ParameterizedTest
  @CsvSource({"1, seen", "2, seen", "1, hidden"})
  void largerRequests_stopNoMemberThatTheQuorumNeeds(int size, String seen) {
    form(size, "local", seen);
    sim.members().forEach(name -> kubernetes.tooSmallFor.put(sim.nodeOf(name), "larger"));

    sim.use(Scheme.HTTP, "larger", "");
    settle();

    assertThat(fewestHealthyVoters).isEqualTo(size);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void podsThatAreLostWhileRequestsGrow_returnWithTheOldOnes(int size) {
    form(size, "local", "seen");
    List<String> old = sim.members();
    old.forEach(name -> kubernetes.tooSmallFor.put(sim.nodeOf(name), "larger"));
    sim.use(Scheme.HTTP, "larger", "");
    runUntil(() -> last instanceof Step.Promote);
    sim.tick(Duration.ofSeconds(30));
    runUntil(() -> last.reason().startsWith("recording why it leaves"));

    old.forEach(kubernetes.pods::remove);
    settle();

    assertThat(sim.members()).doesNotContainAnyElementsOf(old);
  }

  @Test
  void largerRequests_withoutRoomForASuccessor_applyWhenTheClusterIsStoppedAndStarted() {
    form(1, "local", "seen");
    kubernetes.full.addAll(kubernetes.presentNodes());

    sim.use(Scheme.HTTP, "larger", "");
    runFor(Duration.ofMinutes(15));
    assertThat(fewestHealthyVoters).isEqualTo(1);
    sim.scale(0);
    runFor(Duration.ofMinutes(1));
    sim.scale(1);
    settle();

    assertThat(sim.members()).containsExactly("demo-1");
  }

  @Test
  void largerRequests_onTheOnlyNode_restartTheMember() {
    kubernetes.nodes = 1;
    form(1, "local", "seen");

    sim.use(Scheme.HTTP, "larger", "");
    settle();

    assertThat(sim.members()).containsExactly("demo-1");
  }

  @Test
  void successorWithoutRoom_saysWhomItReplaces() {
    form(1, "local", "seen");
    kubernetes.full.addAll(kubernetes.presentNodes());

    sim.use(Scheme.HTTP, "larger", "");
    runFor(Duration.ofMinutes(1));

    assertThat(Stall.of(sim.desired, sim.observe()).orElseThrow().why())
        .endsWith("it is to replace demo-1 because its next Pod may not fit its node");
  }

  @Test
  void successorOfACancelledMove_leavesNoVolume() {
    sim.keepsOnScaleDown = true;
    sim.follow(true, List.of());
    form(3, "local", "seen");
    pool("ready").select("@new");
    runUntil(() -> last instanceof Step.CreatePod);

    sim.use(Scheme.HTTP, "t1", "");
    settle();

    assertThat(kubernetes.volumes).containsOnlyKeys(FIRST);
  }

  @Test
  void rollout_movesTheMemberOfACordonedNodeLast() {
    form(3, "local", "seen");
    kubernetes.cordoned.add(sim.nodeOf("demo-3"));

    sim.use(Scheme.HTTP, "t2", "");
    settle();

    assertThat(steps)
        .filteredOn(step -> step instanceof Step.DeletePod || step instanceof Step.RemoveMember)
        .extracting(Step::member)
        .startsWith("demo-2", "demo-1", "demo-3");
    assertThat(sim.members()).containsExactly("demo-1", "demo-2", "demo-4");
  }

  @Test
  void rollout_waitsForACordonedNode_ifNoOtherIsFree() {
    kubernetes.nodes = 3;
    form(3, "local", "seen");
    kubernetes.cordoned.add(sim.nodeOf("demo-3"));

    sim.use(Scheme.HTTP, "t2", "");
    runFor(Duration.ofMinutes(10));
    assertThat(last.reason()).isEqualTo("demo-3 is not restarted while its node is cordoned");
    kubernetes.cordoned.clear();
    settle();

    assertThat(sim.members()).isEqualTo(FIRST);
  }

  @Test
  void cordonThatHoldsUpARollout_stallsItAfterTheDeadline() {
    kubernetes.nodes = 3;
    form(3, "local", "seen");
    kubernetes.cordoned.add(sim.nodeOf("demo-3"));
    var status = new StatusChecker(sim, observed -> observed);
    sim.afterTick = status::reportNow;
    BooleanSupplier stalled =
        () ->
            ConditionList.holds(
                Objects.requireNonNull(status.saved()).conditions(), ConditionType.STALLED);

    sim.use(Scheme.HTTP, "t2", "");
    pass();
    runUntil(() -> stalled.getAsBoolean() || elapsed().toMinutes() >= 15);
    assertThat(elapsed()).isBetween(Obstacle.LIMIT, Duration.ofMinutes(13));
    runUntil(() -> !stalled.getAsBoolean() || elapsed().toMinutes() >= 70);
    assertThat(stalled.getAsBoolean()).as("stalled throughout the next attempt").isTrue();

    kubernetes.cordoned.clear();
    settle();
    status.requireHealthy();
  }

  @ParameterizedTest
  @CsvSource({
    "blue-green, local, ready, seen",
    "blue-green, local, late, seen",
    "blue-green, local, late, hidden",
    "blue-green, zonal, late, seen",
    "surge, local, ready, seen",
    "surge, local, late, seen",
    "surge, zonal, late, seen"
  })
  void upgradeOfThePool_takesUnder15Minutes(
      String kind, String volumes, String nodes, String seen) {
    kubernetes.nodes = 3;
    form(3, volumes, seen);

    if (kind.equals("surge")) {
      pool(nodes).surge();
    } else {
      pool(nodes).blueGreen();
    }
    settle();

    assertThat(elapsed()).isLessThan(Duration.ofMinutes(15));
    assertThat(fewestHealthyVoters).isEqualTo(2);
    assertThat(sim.members().stream().map(sim::nodeOf)).doesNotHaveDuplicates();
    assertThat(sim.members().equals(FIRST)).as("volumes follow").isEqualTo(kubernetes.volumesMove);
  }

  @Test
  void surgeUpgrade_withoutNodes_endsBeforeABudgetIsIgnored() {
    kubernetes.nodes = 3;
    form(3, "local", "hidden");

    pool("ready").surge();
    settle();

    assertThat(elapsed()).isLessThan(Duration.ofMinutes(40));
  }

  @ParameterizedTest
  @CsvSource({"true, 3", "false, 2"})
  void successorAfterASpotNode_sharesANodeOnlyIfNoneArrives(boolean autoscales, long nodesInUse) {
    kubernetes.nodes = 3;
    form(3, "local", "seen");

    pool("late").loseSpotNode(sim.nodeOf("demo-3"));
    if (!autoscales) {
      kubernetes.onDemand.clear();
    }
    settle();

    assertThat(sim.members().stream().map(sim::nodeOf).distinct().count()).isEqualTo(nodesInUse);
    assertThat(elapsed()).isLessThan(Duration.ofMinutes(6));
  }

  /// Without zones, every other member's node could take the volume.
  @ParameterizedTest
  @CsvSource({"0, 0", "0, 3", "80, 0"})
  void memberWhoseNewNodeIsSlow_waitsForIt(int secondsUntilDeletion, int zones) {
    kubernetes.nodes = 3;
    form(3, "zonal", "seen");
    kubernetes.zones = zones;
    int old = sim.nodeOf("demo-3");
    kubernetes.deadNodes.put(old, sim.now);
    runFor(Duration.ofSeconds(secondsUntilDeletion));

    kubernetes.deleteNode(old);
    runFor(Duration.ofSeconds(10));
    startSlowly(kubernetes.planNodeLike(old), Duration.ofMinutes(3));
    settle();

    assertThat(steps).noneMatch(Step.CreateStoreMember.class::isInstance);
    assertThat(sim.members().stream().map(sim::nodeOf)).doesNotHaveDuplicates();
  }

  @Test
  void successorWhoseNewNodeIsSlow_waitsForIt() {
    kubernetes.nodes = 3;
    form(3, "local", "seen");
    int old = sim.nodeOf("demo-3");
    kubernetes.deleteNode(old);
    runUntil(() -> kubernetes.pods.containsKey("demo-4"));

    startSlowly(kubernetes.planNodeLike(old), Duration.ofMinutes(4));
    settle();

    assertThat(sim.members()).containsExactly("demo-1", "demo-2", "demo-4");
    assertThat(sim.members().stream().map(sim::nodeOf)).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @CsvSource({"true, 6", "false, 3"})
  void memberThatGetsNoNode_joinsAnother_andIsNotReplaced(boolean ordered, int minutes) {
    kubernetes.nodes = 3;
    form(3, "zonal", "seen");
    kubernetes.zones = 0;
    nodeOrdered = ordered;

    kubernetes.deleteNode(sim.nodeOf("demo-3"));
    sim.tick(Duration.ofSeconds(1));
    settle();

    assertThat(steps).noneMatch(Step.CreateStoreMember.class::isInstance);
    assertThat(elapsed()).isLessThan(Duration.ofMinutes(minutes));
  }

  @Test
  void nodeThatIsDeletedAfterItsDrain_restartsNoWait() {
    form(3, "local", "seen");
    int node = sim.nodeOf("demo-3");
    runUntil(() -> sim.drain(node));
    runFor(Duration.ofMinutes(5));

    kubernetes.deleteNode(node);
    settle();

    assertThat(elapsed()).isLessThan(Duration.ofMinutes(6));
  }

  @ParameterizedTest
  @ValueSource(strings = {"scale", "rollout", "storage"})
  void drainedMember_holdsUpNoEdit(String edit) {
    form(3, "local", "seen");
    int node = sim.nodeOf("demo-3");
    runUntil(() -> sim.drain(node));
    runFor(Duration.ofMinutes(10));

    switch (edit) {
      case "scale" -> sim.scale(5);
      case "rollout" -> sim.use(Scheme.HTTP, "t2", "");
      default -> kubernetes.volumes.values().forEach(volume -> volume.ofFormerClass = true);
    }
    settle();

    assertThat(elapsed()).isLessThan(Duration.ofMinutes(15));
  }

  @ParameterizedTest
  @CsvSource({"3, 1, seen, 100", "5, 2, seen, 100", "3, 1, hidden, 14"})
  void drainsForReboots_costNoMember(int size, int atOnce, String seen, int minutes) {
    form(size, "local", seen);
    List<String> members = sim.members();

    for (int first = 0; first < size; first += atOnce) {
      for (String member : members.subList(first, Math.min(size, first + atOnce))) {
        int node = Objects.requireNonNull(kubernetes.volumes.get(member)).node;
        runUntil(() -> sim.drain(node));
      }
      runFor(Duration.ofMinutes(minutes));
      kubernetes.cordoned.clear();
      settle();
    }

    assertThat(sim.members()).isEqualTo(members);
  }

  private void form(int size, String volumes, String seen) {
    kubernetes.volumesMove = volumes.equals("zonal");
    kubernetes.zones = kubernetes.volumesMove ? 3 : 0;
    kubernetes.hidesNodes = seen.equals("hidden");
    sim.scale(size);
    settle();
    steps.clear();
    fewestHealthyVoters = size;
    start = sim.now;
  }

  private NodePool pool(String nodes) {
    return new NodePool(sim, nodes.equals("late"), this::runUntil);
  }

  private void startSlowly(int node, Duration startTime) {
    nodeOrdered = true;
    runFor(startTime);
    kubernetes.provide(node, false);
  }

  private ObservedState observe() {
    return BuggyPlanners.withPods(
        sim.observe(),
        pod ->
            nodeOrdered && pod.problem() == PodState.Problem.UNSCHEDULABLE
                ? pod.withOrderedNode()
                : pod);
  }

  private Duration elapsed() {
    return Duration.between(start, sim.now);
  }

  private void settle() {
    pass();
    runUntil(() -> last instanceof Step.Done && sim.converged());
  }

  private void runFor(Duration time) {
    Instant end = sim.now.plus(time);
    runUntil(() -> !sim.now.isBefore(end));
  }

  private void runUntil(BooleanSupplier done) {
    Instant limit = sim.now.plus(Duration.ofHours(3));
    while (!done.getAsBoolean()) {
      assertThat(sim.now).as("the time at %s", last).isBefore(limit);
      pass();
    }
  }

  private void pass() {
    last = Planner.next(sim.desired, observe()).step();
    sim.checkRestart(last);
    boolean acts = !(last instanceof Step.Wait || last instanceof Step.Done) && sim.perform(last);
    if (acts) {
      steps.add(last);
    }
    sim.tick(acts ? Duration.ofMillis(100) : Duration.ofSeconds(5));
    fewestHealthyVoters = Math.min(fewestHealthyVoters, sim.servingVoters().size());
  }
}
