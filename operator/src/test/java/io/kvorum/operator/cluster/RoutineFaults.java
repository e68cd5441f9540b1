package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Reason;
import io.kvorum.operator.cluster.FakeKubernetes.Volume;
import io.kvorum.operator.model.StoreAlarm;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// A [FaultScenario] on three to five nodes, perhaps in zones and with volumes that can move. Nodes
/// are drained, members fail again and again or are cut off, and the storage class changes. At last
/// one ordinary thing happens to the cluster at rest, and must need no person.
final class RoutineFaults {
  private final RandomGenerator random;
  private final FaultScenario scenario;
  private final ClusterSimulation world;
  private final FakeKubernetes kubernetes;

  private RoutineFaults(RandomGenerator random, FaultScenario scenario) {
    this.random = random;
    this.scenario = scenario;
    this.world = scenario.world;
    this.kubernetes = world.kubernetes;
    kubernetes.nodes = random.nextInt(3, 6);
    kubernetes.zones = List.of(0, 0, 2, 3).get(random.nextInt(4));
    kubernetes.volumesMove = random.nextBoolean();
  }

  static void run(RandomGenerator random, FaultScenario scenario) {
    new RoutineFaults(random, scenario).live();
  }

  private void live() {
    if (random.nextBoolean()) {
      scenario.beTurbulent(this::disturb);
      kubernetes.cordoned.clear();
      kubernetes.full.clear();
      kubernetes.deadNodes.clear();
    }
    scenario.calmDown();
    kubernetes.packs = false;
    world.scale(3);
    scenario.runFor(Duration.ofMinutes(1));
    settle();
    scenario.status.expectNoHelp();
    switch (random.nextInt(8)) {
      case 0 -> drainInTurn();
      case 1 -> drainForGood();
      case 2 -> doubleUp();
      case 3 -> {
        // The kubelet restarts it sooner than that, however often it fails.
        world.follow(true, List.of(), Duration.ofMinutes(6));
        replaceUseless(
            "a member that keeps failing",
            13,
            volume -> volume.failsWith = random.nextBoolean() ? 70 : 74);
      }
      case 4 ->
          replaceUseless(
              "damage",
              1,
              volume -> {
                volume.damaged = true;
                volume.failsWith = 67;
              });
      case 5 -> replaceUseless("a member that is cut off", 12, volume -> volume.cutOff = true);
      case 6 -> corrupt();
      default -> changeStorage();
    }
  }

  private void disturb() {
    switch (random.nextInt(150)) {
      case 0, 1 -> drain(random.nextInt(kubernetes.nodes));
      case 2, 3 -> kubernetes.cordoned.clear();
      case 4 -> breakOne(volume -> volume.failsWith = 70);
      case 5 -> breakOne(volume -> volume.cutOff = true);
      case 6 -> kubernetes.volumes.values().forEach(volume -> volume.ofFormerClass = true);
      case 7 -> kubernetes.packs = random.nextBoolean();
      case 8 -> kubernetes.full.add(random.nextInt(kubernetes.nodes));
      default -> {}
    }
  }

  /// Cordons the node, and evicts the Pods that the budget lets go and whose volumes stay.
  private void drain(int node) {
    kubernetes.cordoned.add(node);
    kubernetes.volumes.forEach((name, volume) -> {
      if (kubernetes.pods.containsKey(name) && world.nodeOf(name) == node && !volume.terminating) {
        world.evict(name);
      }
    });
  }

  private void breakOne(Consumer<Volume> fault) {
    String name = scenario.pickName();
    if (!name.isEmpty()
        && world.store.voters().size() > 2
        && scenario.quorumKeepsData(List.of(name))) {
      fault.accept(Objects.requireNonNull(kubernetes.volumes.get(name)));
    }
  }

  /// Waits for all moves, also those that have failed before, and then for a quiet time.
  private void settle() {
    scenario.idle = Duration.ofSeconds(20);
    scenario.awaitHealthyVoters(step -> scenario.isDone(step) && !scenario.awaitsMove());
    scenario.runFor(Duration.ofMinutes(11));
    scenario.idle = Duration.ofSeconds(4);
    requireSpread();
  }

  private void requireSpread() {
    assertThat(world.members().stream().map(world::nodeOf))
        .as("the nodes of the members")
        .doesNotHaveDuplicates();
    assertThat(world.members().stream().map(name -> kubernetes.zone(world.nodeOf(name))).distinct())
        .as("the zones of the members")
        .hasSize(Math.max(1, kubernetes.zones));
  }

  private void drainInTurn() {
    List<String> members = world.members();
    for (int node = 0; node < kubernetes.nodes; node++) {
      drain(node);
      scenario.runFor(Duration.ofMinutes(random.nextInt(1, 30)));
      assertThat(world.members().stream().map(world::nodeOf).filter(each -> each >= 0))
          .as("the nodes of the members during a drain")
          .doesNotHaveDuplicates();
      kubernetes.cordoned.clear();
      scenario.awaitHealthyVoters(scenario::isDone);
    }
    assertThat(world.members()).as("the members after drains").isEqualTo(members);
  }

  private void drainForGood() {
    String member = scenario.anyMember(random);
    scenario.idle = Duration.ofSeconds(30);
    drain(world.nodeOf(member));
    scenario.runFor(Duration.ofMinutes(10));
    if (world.nodeOf(member) < 0) {
      scenario.status.requireReason(ConditionType.DEGRADED, Reason.NODE_CORDONED);
    }
    scenario.heal("a node that stays cordoned", 115);
    kubernetes.cordoned.clear();
    settle();
  }

  /// Only two nodes are left. The next one has no room at first.
  private void doubleUp() {
    List<Integer> used = world.members().stream().map(world::nodeOf).toList();
    IntStream.range(0, kubernetes.nodes)
        .filter(node -> !used.subList(0, 2).contains(node))
        .forEach(node -> {
          kubernetes.deadNodes.put(node, world.now);
          kubernetes.full.add(node);
        });
    scenario.heal("a lost node", 4);
    scenario.status.requireReason(ConditionType.SPREAD, Reason.SHARED_NODE);
    List<String> members = world.members();
    kubernetes.deadNodes.clear();
    scenario.runFor(Duration.ofMinutes(5));
    assertThat(world.members()).as("the members after a move without room").isEqualTo(members);
    kubernetes.full.clear();
    settle();
  }

  private void replaceUseless(String what, int minutes, Consumer<Volume> fault) {
    String member = scenario.anyMember(random);
    fault.accept(Objects.requireNonNull(kubernetes.volumes.get(member)));
    Instant limit = world.now.plus(Duration.ofMinutes(minutes));
    scenario.awaitHealthyVoters(step ->
        (scenario.isDone(step) && !world.members().contains(member)) || world.now.isAfter(limit));
    assertThat(world.members()).as("the members after %s", what).doesNotContain(member);
    settle();
  }

  /// The alarm may name another member than the one that differs, and there may be none that does.
  private void corrupt() {
    var sound = new ArrayList<>(world.members());
    if (random.nextInt(4) > 0) {
      Objects.requireNonNull(kubernetes.volumes.get(sound.remove(random.nextInt(3)))).wrongKeys = 1;
    }
    world.store.alarms.add(
        new StoreAlarm(StoreAlarm.Type.CORRUPT, world.store.voters().get(random.nextInt(3)).id()));
    scenario.runFor(Duration.ofMinutes(2));
    assertThat(world.store.alarms).as("the alarms after a corruption").isEmpty();
    assertThat(world.members()).as("the members after a corruption").containsAll(sound);
    settle();
  }

  private void changeStorage() {
    scenario.status.expectNoProblems();
    if (random.nextBoolean()) {
      world.grow(world.desired.volumeBytes() - 1);
    } else {
      kubernetes.volumes.values().forEach(volume -> volume.ofFormerClass = true);
    }
    scenario.awaitHealthyVoters(step -> {
      assertThat(world.store.voters()).as("the voters during a move").hasSizeGreaterThan(2);
      return scenario.isDone(step);
    });
    assertThat(world.members().stream().map(kubernetes.volumes::get))
        .as("the volumes after a change of the storage")
        .allMatch(
            volume -> !volume.ofFormerClass && volume.capacity == world.desired.volumeBytes());
    requireSpread();
  }
}
