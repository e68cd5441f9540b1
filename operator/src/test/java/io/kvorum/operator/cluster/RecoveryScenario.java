package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.operator.cluster.FakeKubernetes.Pod;
import io.kvorum.operator.cluster.FakeKubernetes.Volume;
import io.kvorum.operator.cluster.status.Stall;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// Restores, recoveries and suspensions under the faults of a [FaultScenario], and under their own:
/// Jobs fail and vanish, new volumes are deleted, sources are edited, operations are cancelled.
final class RecoveryScenario {

  /// A recovery that nothing disturbs needs one attempt. Earlier ones may still be ending.
  private static final int CALM_MINUTES = 15;

  private final RandomGenerator random;
  private final FaultScenario faults;
  private final ClusterSimulation world;
  private final FakeKubernetes kubernetes;
  private int sources;

  RecoveryScenario(RandomGenerator random, BiFunction<DesiredState, ObservedState, Step> planner) {
    this.random = random;
    this.faults = new FaultScenario(random, planner, o -> o);
    this.world = faults.world;
    this.kubernetes = world.kubernetes;
  }

  /// The cluster ends up whole, with the data of a sound source that the spec has named.
  void restore() {
    editSource();
    faults.beTurbulent(() -> {
      disturbRestore();
      faults.wipeStatuses(random);
    });
    world.restoreFrom("last");
    world.recoveries.nextJobFails = false;
    faults.calmDown();
    assertThat(world.recoveries.restoredFrom)
        .isNotEmpty()
        .doesNotStartWith(FakeRecovery.BAD_SOURCE);
    assertThat(world.recoveries.hasJobs()).as("Jobs are left").isFalse();
    faults.drill();
  }

  private void editSource() {
    sources++;
    world.restoreFrom((random.nextInt(3) == 0 ? FakeRecovery.BAD_SOURCE : "good") + sources);
  }

  private void disturbRestore() {
    switch (random.nextInt(70)) {
      case 0, 1, 2 -> editSource();
      case 3 -> world.recoveries.loseJobs();
      case 4 -> world.recoveries.nextJobFails = true;
      case 5 -> removeRestore();
      case 6 -> replaceFirstVolume();
      default -> {}
    }
  }

  /// Before the restore is recorded, this is the same as a cluster that was created without one.
  private void removeRestore() {
    if (kubernetes.clusterRecord.origin().restore() != null) {
      world.restoreFrom(null);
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
    recover(faults::wipeStatuses);
  }

  /// The same, while the StoreState is deleted too.
  void recoverWithLostState() {
    recover(faults::wipeOrLoseState);
  }

  private void recover(Consumer<RandomGenerator> lose) {
    world.scale(random.nextInt(2, 6));
    faults.awaitHealthyVoters(faults::isDone);
    faults.keepsClaims = true;
    loseQuorum();
    faults.beTurbulent(() -> {
      disturbRecovery();
      lose.accept(random);
    });
    world.recoveries.nextJobFails = false;
    faults.undoEdits();
    for (int minute = 0; isStopped() || !isServing(); minute++) {
      if (isStopped() && !followAdvice()) {
        return;
      }
      assertThat(minute)
          .as("minutes without a quorum: %s", kubernetes.requests.values())
          .isLessThan(CALM_MINUTES);
      if (Stall.of(world.desired, world.observe())
          .filter(stall -> stall.reason() == Reason.RECOVERY_BLOCKED)
          .isPresent()) {
        kubernetes.requests.clear();
      }

      if (world.unfinishedRequests().isEmpty()) {
        askForRecovery();
      }
      faults.runFor(Duration.ofMinutes(1));
    }
    faults.calmDown();
    putBackOldState();
    assertThat(world.recoveries.hasJobs()).as("Jobs are left").isFalse();
    assertThat(world.recoveries.fencedVolumes.values()).allMatch(volume -> volume.terminating);
    assertThat(world.recoveries.retired.values()).noneMatch(volume -> volume.terminating);
  }

  /// Restores in place begin, fail and are cancelled at any moment. At last one must succeed, and
  /// keep every volume of the old members.
  void restoreInPlace() {
    faults.awaitHealthyVoters(faults::isDone);
    faults.keepsClaims = true;
    faults.beTurbulent(() -> {
      switch (random.nextInt(60)) {
        case 0, 1, 2 -> world.askForRestore(random.nextInt(5) == 0 ? "other" : world.clusterId());
        case 3 -> kubernetes.requests.clear();
        case 4 -> world.recoveries.loseJobs();
        case 5 -> world.recoveries.nextJobFails = true;
        case 6 -> deleteNewVolume();
        default -> faults.wipeStatuses(random);
      }
    });
    kubernetes.requests.clear();
    kubernetes.deadNodes.clear();
    faults.calmDown();
    world.recoveries.nextJobFails = false;
    List<String> before = world.members();
    String request = world.askForRestore(world.clusterId());
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(Objects.requireNonNull(kubernetes.requests.get(request)).progress().phase())
        .isEqualTo(OperationRequest.Phase.SUCCEEDED);
    assertThat(world.recoveries.retired.keySet()).containsAll(before);
    assertThat(world.recoveries.hasJobs()).as("Jobs are left").isFalse();
  }

  /// A backup tool puts back a StoreState from the middle of the last recovery. No volume goes.
  private void putBackOldState() {
    RecoveryRecord last = kubernetes.clusterRecord.origin().lastRecovery();
    if (last == null) {
      return;
    }
    var volumes = Map.copyOf(kubernetes.volumes);
    kubernetes.clusterRecord =
        kubernetes
            .clusterRecord
            .with(DataOrigin.NONE)
            .recovering(last.at(RecoveryRecord.Stage.COPYING));
    kubernetes.stateVersion++;
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(kubernetes.volumes).as("the volumes after an old StoreState").isEqualTo(volumes);
  }

  private boolean isStopped() {
    return Stall.of(world.desired, world.observe())
        .filter(stall -> stall.reason() == Reason.STATE_LOST)
        .isPresent();
  }

  /// The operator waits until the owner does what the status says. Returns false for a return to
  /// the old members after the switch, which the simulated store cannot make.
  private boolean followAdvice() {
    FakeRecovery fenced = world.recoveries;
    var before = List.of(Map.copyOf(kubernetes.records), Map.copyOf(fenced.retired));
    faults.runFor(Duration.ofMinutes(1));
    assertThat(List.of(kubernetes.records, fenced.retired))
        .as("what a stopped operator leaves")
        .isEqualTo(before);
    if (kubernetes.records.isEmpty() && kubernetes.volumes.isEmpty()) {
      kubernetes.volumes.putAll(fenced.fencedVolumes);
    } else if (fenced.fencedVolumes.values().stream().anyMatch(volume -> volume.identity != null)) {
      return false;
    } else {
      fenced.fencedPods.values().forEach(pod -> pod.terminating = true);
      fenced.loseJobs();
    }
    fenced.fencedVolumes.clear();
    return true;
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
      case 7 -> world.ask(OperationType.REPLACE_MEMBER, faults.anyMember(random));
      case 8 -> kubernetes.requests.clear();
      case 9 -> world.recoveries.loseJobs();
      case 10 -> world.recoveries.nextJobFails = true;
      case 11 -> deleteNewVolume();
      case 12 -> kubernetes.deadNodes.clear();
      default -> {}
    }
  }

  /// Not once it has a Pod: the switch may be on its way.
  private void deleteNewVolume() {
    world.recoveries.fencedVolumes.forEach((name, volume) ->
        volume.terminating |=
            volume.identity == null && !world.recoveries.fencedPods.containsKey(name));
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

  /// Members are suspended and resumed at random. At last one is suspended for an hour, and stays a
  /// member.
  void suspend() {
    faults.keepsClaims = true;
    faults.beTurbulent(this::suspendOrResume);
    world.resumeAll();
    faults.calmDown();
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    var members = List.copyOf(world.store.entries());
    String member = faults.anyMember(random);
    world.suspend(member);
    faults.runFor(Duration.ofMinutes(10));
    assertThat(Objects.requireNonNull(kubernetes.pods.get(member)).role)
        .isEqualTo(PodState.Role.SUSPENDED);
    world.suspend(faults.anyMember(random));
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.hasQuorum()).as("a quorum beside the suspended member").isTrue();
    world.resumeAll();
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(world.store.entries()).as("the members after a suspension").isEqualTo(members);
  }

  private void suspendOrResume() {
    switch (random.nextInt(25)) {
      case 0, 1 -> world.suspend(faults.anyMember(random));
      case 2 -> world.resumeAll();
      default -> {}
    }
  }
}
