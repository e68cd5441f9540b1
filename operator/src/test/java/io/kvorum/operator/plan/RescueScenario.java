package io.kvorum.operator.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.plan.FakeKubernetes.Pod;
import io.kvorum.operator.plan.FakeKubernetes.Volume;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;

/// Restores, recoveries and holds under the faults of a [FaultScenario], and under their own: Jobs
/// fail and vanish, new volumes are deleted, sources are edited, operations are cancelled.
final class RescueScenario {

  /// A recovery that nothing disturbs needs one attempt. Earlier ones may still be ending.
  private static final int CALM_MINUTES = 15;

  private final RandomGenerator random;
  private final FaultScenario faults;
  private final ClusterSimulation world;
  private final FakeKubernetes kubernetes;
  private int sources;

  RescueScenario(RandomGenerator random, BiFunction<DesiredState, ObservedState, Step> planner) {
    this.random = random;
    this.faults = new FaultScenario(random, planner, o -> o);
    this.world = faults.world;
    this.kubernetes = world.kubernetes;
  }

  /// The cluster ends up whole, with the data of a sound source that the spec has named.
  void restore() {
    editSource();
    faults.beTurbulent(this::disturbRestore);
    world.restoreFrom("last");
    world.rescue.nextJobFails = false;
    faults.calmDown();
    assertThat(world.rescue.restoredFrom).isNotEmpty().doesNotStartWith(FakeRescue.BAD_SOURCE);
    assertThat(world.rescue.hasJobs()).as("Jobs are left").isFalse();
    faults.drill();
  }

  private void editSource() {
    sources++;
    world.restoreFrom((random.nextInt(3) == 0 ? FakeRescue.BAD_SOURCE : "good") + sources);
  }

  private void disturbRestore() {
    switch (random.nextInt(70)) {
      case 0, 1, 2 -> editSource();
      case 3 -> world.rescue.loseJobs();
      case 4 -> world.rescue.nextJobFails = true;
      case 5 -> removeRestore();
      case 6 -> replaceFirstVolume();
      default -> {}
    }
  }

  /// Before the restore is recorded, this is the same as a cluster that was created without one.
  private void removeRestore() {
    if (kubernetes.clusterRecord.origin().restore() != null) {
      world.restoreFrom("");
    }
  }

  private void replaceFirstVolume() {
    if (!world.store.formed() && kubernetes.pods.isEmpty()) {
      kubernetes.volumes.replaceAll(
          (_, old) -> new Volume(kubernetes.newUid(), old.bytes, old.peerScheme));
    }
  }

  /// A majority is lost, for good or for a while. The cluster ends up whole, with or without a
  /// recovery.
  void recover() {
    world.scale(random.nextInt(2, 6));
    faults.awaitHealthyVoters(faults::isDone);
    faults.keepsClaims = true;
    loseQuorum();
    faults.beTurbulent(this::disturbRecovery);
    world.rescue.nextJobFails = false;
    faults.undoEdits();
    for (int minute = 0; !isServing(); minute++) {
      assertThat(minute)
          .as("minutes without a quorum: %s", kubernetes.requests.values())
          .isLessThan(CALM_MINUTES);
      if (Stall.of(world.desired, world.observe())
          .filter(stall -> stall.reason().equals("RecoveryBlocked"))
          .isPresent()) {
        kubernetes.requests.clear();
      }
      if (world.unfinishedRequests().isEmpty()) {
        askForRecovery();
      }
      faults.runFor(Duration.ofMinutes(1));
    }
    faults.calmDown();
    assertThat(world.rescue.hasJobs()).as("Jobs are left").isFalse();
    assertThat(world.rescue.fencedVolumes.values()).allMatch(volume -> volume.terminating);
    assertThat(world.rescue.retired.values()).noneMatch(volume -> volume.terminating);
  }

  private boolean isServing() {
    return world.hasQuorum() && kubernetes.clusterRecord.origin().recovery() == null;
  }

  private void loseQuorum() {
    var names = new ArrayList<>(kubernetes.records.keySet());
    Collections.shuffle(names, random);
    int spared = Objects.requireNonNull(kubernetes.pods.get(names.getLast())).node;
    for (String name : names.subList(0, (names.size() + 1) / 2)) {
      Pod pod = Objects.requireNonNull(kubernetes.pods.get(name));
      pod.running = false;
      if (pod.node != spared && random.nextBoolean()) {
        kubernetes.deadNodes.put(pod.node, world.now);
      } else if (random.nextBoolean()) {
        Objects.requireNonNull(kubernetes.volumes.get(name)).damaged = true;
      } else {
        kubernetes.pods.remove(name);
        kubernetes.volumes.remove(name);
      }
    }
    world.tick(Duration.ofSeconds(1));
  }

  private void disturbRecovery() {
    switch (random.nextInt(90)) {
      case 0, 1, 2, 3, 4, 5 -> askForRecovery();
      case 6 ->
          world.askForRecovery(
              faults.anyMember(random), random.nextBoolean() ? "other" : world.clusterId());
      case 7 -> world.ask(OperationRequest.Type.REPLACE_MEMBER, faults.anyMember(random));
      case 8 -> kubernetes.requests.clear();
      case 9 -> world.rescue.loseJobs();
      case 10 -> world.rescue.nextJobFails = true;
      case 11 -> deleteNewVolume();
      case 12 -> kubernetes.deadNodes.clear();
      default -> {}
    }
  }

  /// Not once it has a Pod: the switch may be on its way.
  private void deleteNewVolume() {
    world.rescue.fencedVolumes.forEach((name, volume) ->
        volume.terminating |=
            volume.identity == null && !world.rescue.fencedPods.containsKey(name));
  }

  private void askForRecovery() {
    kubernetes.volumes.entrySet().stream()
        .filter(
            named -> kubernetes.records.containsKey(named.getKey()) && isSound(named.getValue()))
        .findFirst()
        .ifPresent(named -> world.askForRecovery(named.getKey(), world.clusterId()));
  }

  private boolean isSound(Volume volume) {
    return volume.identity != null
        && !volume.damaged
        && !volume.unmountable
        && !volume.terminating
        && !kubernetes.deadNodes.containsKey(volume.node);
  }

  /// Members are held and released at random. At last one is held for an hour, and stays a member.
  void hold() {
    faults.keepsClaims = true;
    faults.beTurbulent(this::holdOrRelease);
    world.rescue.holds.clear();
    faults.calmDown();
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    var members = List.copyOf(world.store.entries());
    String member = faults.anyMember(random);
    world.rescue.holds.add(member);
    faults.runFor(Duration.ofMinutes(10));
    assertThat(Objects.requireNonNull(kubernetes.pods.get(member)).role)
        .isEqualTo(PodState.Role.HELD);
    world.rescue.holds.add(faults.anyMember(random));
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.hasQuorum()).as("a quorum beside the held member").isTrue();
    world.rescue.holds.clear();
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(world.store.entries()).as("the members after a hold").isEqualTo(members);
  }

  private void holdOrRelease() {
    switch (random.nextInt(25)) {
      case 0, 1 -> world.rescue.holds.add(faults.anyMember(random));
      case 2 -> world.rescue.holds.clear();
      default -> {}
    }
  }
}
