package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StorageSpec;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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
    this(random, new FaultScenario(random, planner, o -> o));
  }

  RecoveryScenario(RandomGenerator random, FaultScenario faults) {
    this.random = random;
    this.faults = faults;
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
      case 7, 8 -> world.recoveries.nextClaimIsStuck = true;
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

  /// The same, while caches are emptied.
  void recoverWithEmptiedCaches() {
    recover(faults::maybeEmptyCaches);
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
      // Other operations wait ten minutes each for a quorum. A person does not wait for them.
      if (world.unfinishedRequests().stream()
          .noneMatch(each -> each.type() == OperationType.RECOVER_QUORUM)) {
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
    if (random.nextBoolean()) {
      addSmallNode();
    }
    faults.keepsClaims = true;
    faults.beTurbulent(() -> {
      switch (random.nextInt(60)) {
        case 0, 1, 2 -> world.askForRestore(random.nextInt(5) == 0 ? "other" : world.clusterId());
        case 3 -> kubernetes.requests.clear();
        case 4 -> world.recoveries.loseJobs();
        case 5 -> world.recoveries.nextJobFails = true;
        case 6 -> deleteNewVolume();
        case 7 -> world.recoveries.jobsAreBlocked = !world.recoveries.jobsAreBlocked;
        case 8, 9 -> world.recoveries.nextClaimIsStuck = true;
        default -> faults.wipeStatuses(random);
      }
    });
    kubernetes.requests.clear();
    kubernetes.deadNodes.clear();
    world.recoveries.jobsAreBlocked = false;
    faults.calmDown();
    world.recoveries.nextJobFails = false;
    // A restore whose name is taken fails, and asks for another attempt.
    kubernetes.foreign.clear();
    List<String> before = world.members();
    String request = world.askForRestore(world.clusterId());
    faults.awaitHealthyVoters(faults::isDone);
    requireSuccess(request);
    assertThat(world.recoveries.retired.keySet()).containsAll(before);
    assertThat(world.recoveries.hasJobs()).as("Jobs are left").isFalse();
  }

  /// The Job of a restore never starts. A lost Pod returns beside it, and a lost member ends it.
  void blockedRestore() {
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    world.recoveries.jobsAreBlocked = true;
    String request = world.askForRestore(world.clusterId());
    faults.runFor(Duration.ofSeconds(random.nextInt(1, 900)));
    if (random.nextBoolean()) {
      world.loseState();
    }
    kubernetes.pods.remove(faults.anyMember(random));
    world.tick(Duration.ofSeconds(1));
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.silentVoters()).as("a repair is delayed").isZero();
    assertThat(world.unfinishedRequests()).hasSize(1);
    assertThat(Objects.requireNonNull(kubernetes.requests.get(request)).progress().message())
        .endsWith("fix that, or delete the StoreOperation");

    faults.heal("a loss beside a restore", 4, this::loseMember);
    requireFailure(request, Reason.RECOVERY_BLOCKED);
  }

  /// What a small Job finds on the nodes, of which three have a member each.
  enum Nodes {
    /// The others are too small for a member.
    SMALL_SPARES,
    /// There are no others.
    ONLY_THOSE_OF_MEMBERS,
    /// The members' nodes are full, and one for a member arrives after minutes.
    LATE_SPARE
  }

  void plantJobsThatIgnoreMembers() {
    world.recoveries.jobsIgnoreMembers = true;
  }

  private int addSmallNode() {
    int node = kubernetes.nodes++;
    world.recoveries.smallNodes.add(node);
    kubernetes.full.add(node);
    world.recoveries.jobsAreSmall = true;
    return node;
  }

  private void fillThreeNodes() {
    kubernetes.nodes = 3;
    kubernetes.packs = false;
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    world.recoveries.jobsAreSmall = true;
    world.recoveries.membersFillNodes = true;
  }

  /// The restore succeeds, and the store is down only for the switch.
  void restoreWithSmallJob(Nodes nodes) {
    fillThreeNodes();
    if (nodes != Nodes.ONLY_THOSE_OF_MEMBERS) {
      addSmallNode();
    }
    world.recoveries.membersRepelJobs = nodes == Nodes.LATE_SPARE;
    String request = world.askForRestore(world.clusterId());
    if (nodes == Nodes.LATE_SPARE) {
      assertThat(outageDuring(Duration.ofSeconds(random.nextInt(60, 900)))).isZero();
      kubernetes.nodes++;
    }
    assertThat(outageDuring(Duration.ofMinutes(6))).isLessThan(Duration.ofMinutes(2));
    requireSuccess(request);
  }

  /// The first member of a new cluster starts on the volume that a small Job has filled.
  void bootstrapWithSmallJob() {
    addSmallNode();
    world.restoreFrom("bucket");
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(kubernetes.pods.values())
        .as("members on nodes without room")
        .noneMatch(pod -> world.recoveries.smallNodes.contains(pod.node));
  }

  /// How the room of the new member goes between the start of its Job and the stop of the old ones.
  enum Loss {
    CORDON,
    TAKEN_WHILE_OPERATOR_IS_DOWN,
    LARGER_MEMBERS
  }

  /// The old members serve until the room is back.
  void loseRoomDuringRestore(Loss loss) {
    fillThreeNodes();
    world.recoveries.jobsAreSmall = false;
    int spare = kubernetes.nodes++;
    world.recoveries.jobsAreSlow = true;
    String request = world.askForRestore(world.clusterId());
    faults.runFor(Duration.ofMinutes(2));
    world.recoveries.jobsAreSlow = false;
    world.tick(Duration.ofSeconds(1));
    switch (loss) {
      case CORDON -> kubernetes.cordoned.add(spare);
      case TAKEN_WHILE_OPERATOR_IS_DOWN -> {
        world.tick(Duration.ofMinutes(random.nextInt(2, 9)));
        world.recoveries.smallNodes.add(spare);
      }
      case LARGER_MEMBERS -> {
        world.use(world.desired.peerScheme(), new DesiredState.Templates("large", "larges"));
        world.recoveries.smallNodes.add(spare);
      }
    }
    assertThat(outageDuring(Duration.ofMinutes(5))).as("the outage without room").isZero();
    kubernetes.cordoned.clear();
    world.recoveries.smallNodes.clear();
    faults.runFor(Duration.ofMinutes(6));
    requireSuccess(request);
  }

  /// Another Pod takes the room while the old members stop. They soon return.
  void loseRoomDuringStop() {
    fillThreeNodes();
    world.recoveries.jobsAreSmall = false;
    int spare = kubernetes.nodes++;
    String request = world.askForRestore(world.clusterId());
    faults.awaitHealthyVoters(Step.DeletePod.class::isInstance);
    world.recoveries.smallNodes.add(spare);
    assertThat(outageDuring(Duration.ofMinutes(15))).isLessThan(Duration.ofMinutes(4));
    requireFailure(request, Reason.RECOVERY_BLOCKED);
  }

  /// Lets this time pass, and returns for how much of it no store had a quorum.
  private Duration outageDuring(Duration time) {
    Instant end = world.now.plus(time);
    Duration outage = Duration.ZERO;
    while (world.now.isBefore(end)) {
      Instant before = world.now;
      faults.runFor(Duration.ofMillis(1));
      outage = world.hasQuorum() ? outage : outage.plus(Duration.between(before, world.now));
    }
    return outage;
  }

  /// The Job would fill the next volume of that name.
  void loseStateAndVolumeOfJob() {
    world.recoveries.jobsAreSlow = true;
    var _ = beginRestore();
    faults.awaitHealthyVoters(_ -> world.recoveries.hasJobs());
    kubernetes.requests.clear();
    world.loseState();
    world.recoveries.fencedVolumes.clear();
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(world.recoveries.hasJobs()).as("Jobs are left").isFalse();
  }

  /// A Restore comes while the members start, and no record has their cluster's ID.
  void restoreBeforeTheIdIsKnown(boolean adopts, boolean namesIt) {
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    String id = world.clusterId();
    if (adopts) {
      world.startOver(false);
      world.decide(StorageSpec.ExistingVolumes.ADOPT);
    } else {
      world.loseState();
      kubernetes.pods.clear();
    }
    world.tick(Duration.ofSeconds(1));
    faults.awaitHealthyVoters(Step.CreatePod.class::isInstance);
    assertThat(kubernetes.clusterRecord.clusterId()).isNull();
    String request = world.askForRestore(namesIt ? id : "other");
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(Objects.requireNonNull(kubernetes.requests.get(request)).progress().reason())
        .isEqualTo(namesIt ? Reason.SUCCEEDED : Reason.CLUSTER_ID_MISMATCH);
  }

  /// The StoreCluster is deleted after so many steps of the switch, and applied again. It takes all
  /// old volumes or the new one, or it waits. Returns whether the switch had more steps.
  boolean deleteDuringSwitch(boolean inPlace, int steps, BackupOf backupOf) {
    if (inPlace) {
      world.scale(3);
      faults.awaitHealthyVoters(faults::isDone);
      world.askForRestore(world.clusterId());
    } else {
      world.askForRecovery(loseQuorumToCrashes().getFirst(), world.clusterId());
    }
    faults.awaitHealthyVoters(_ -> kubernetes.clusterRecord.origin().committedRecovery() != null);
    RecoveryRecord recovery = Objects.requireNonNull(kubernetes.clusterRecord.origin().recovery());
    for (int step = 0; step < steps; step++) {
      world.tick(Duration.ofMillis(100));
      faults.awaitHealthyVoters(_ -> true);
    }
    boolean switches = kubernetes.clusterRecord.origin().recovery() != null;
    world.startOver(false);
    world.recoveries.fencedPods.clear();
    world.recoveries.fencedVolumes.clear();
    kubernetes.pods.clear();
    kubernetes.requests.clear();

    assertThat(stepWith(StorageSpec.ExistingVolumes.WAIT)).isInstanceOf(Step.Wait.class);
    var status = new StatusChecker(world, o -> o);
    status.requireReason(ConditionType.STALLED, Reason.VOLUMES_EXIST);
    Step adoption = stepWith(StorageSpec.ExistingVolumes.ADOPT);
    if (world.recoveries.retired.isEmpty() || kubernetes.volumes.containsKey(recovery.member())) {
      assertThat(adoption).isInstanceOf(Step.AdoptMembers.class);
      return switches;
    }
    assertThat(adoption)
        .as("with only %s", kubernetes.volumes.keySet())
        .isInstanceOf(Step.Wait.class);
    assertThat(adoption.reason())
        .contains(world.recoveries.retired.keySet())
        .contains("claimName: " + recovery.survivor());
    status.requireReason(ConditionType.STALLED, Reason.VOLUMES_EXIST);
    if (backupOf != BackupOf.NOT_USED && kubernetes.volumes.isEmpty()) {
      restoreBesideRetiredVolumes(recovery, backupOf, status);
      return switches;
    }
    world.decide(StorageSpec.ExistingVolumes.IGNORE);
    faults.awaitHealthyVoters(Step.CreateStoreMember.class::isInstance);
    assertThat(kubernetes.storeMembers)
        .as("a name that no claim has had")
        .containsOnlyKeys("demo-5");
    return switches;
  }

  /// Whose backup `spec.bootstrap.restore` finds.
  enum BackupOf {
    NOT_USED,
    NOBODY,
    OLD_CLUSTER,
    NEW_CLUSTER
  }

  private void restoreBesideRetiredVolumes(
      RecoveryRecord recovery, BackupOf backupOf, StatusChecker status) {
    world.recoveries.restoredAncestors =
        switch (backupOf) {
          case NOT_USED, NOBODY -> null;
          case OLD_CLUSTER -> List.of(recovery.formerClusterId() + "-1/1/42/42");
          case NEW_CLUSTER ->
              List.of(Objects.requireNonNull(recovery.data()).clusterID() + "-1/1/42/42");
        };
    world.restoreFrom("bucket");
    if (backupOf == BackupOf.OLD_CLUSTER) {
      deleteWhileItRestores();
    }
    if (backupOf != BackupOf.NEW_CLUSTER) {
      faults.awaitHealthyVoters(step ->
          step instanceof Step.CreatePod
              || step.reason().contains("claimName: " + recovery.survivor()));
      assertThat(kubernetes.pods).as("Pods with older data than the retired volumes").isEmpty();
      assertThat(kubernetes.volumes.values())
          .as("what a later cluster could adopt")
          .allMatch(volume -> volume.terminating);
      status.requireReason(ConditionType.STALLED, Reason.VOLUMES_EXIST);
      world.decide(StorageSpec.ExistingVolumes.IGNORE);
    }
    faults.awaitHealthyVoters(Step.CreatePod.class::isInstance);
  }

  /// The restore's claim is left, and may be older than the retired ones.
  private void deleteWhileItRestores() {
    faults.awaitHealthyVoters(Step.CreateJob.class::isInstance);
    world.tick(Duration.ofMinutes(1));
    world.startOver(false);
    world.recoveries.loseJobs();
    assertThat(stepWith(StorageSpec.ExistingVolumes.ADOPT)).isInstanceOf(Step.Wait.class);
    kubernetes.volumes.clear();
    kubernetes.earlier.clear();
  }

  private Step stepWith(StorageSpec.ExistingVolumes policy) {
    world.decide(policy);
    return PlannerSimulationTest.sound(world.desired, world.observe());
  }

  private void loseMember() {
    String lost = faults.anyMember(random);
    kubernetes.pods.remove(lost);
    kubernetes.volumes.remove(lost);
  }

  /// Three healthy members have been restored for two minutes.
  private String beginRestore() {
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    String request = world.askForRestore(world.clusterId());
    faults.runFor(Duration.ofMinutes(2));
    return request;
  }

  void loseMemberBesideSlowJob() {
    world.recoveries.jobsAreSlow = true;
    String request = beginRestore();
    faults.heal("a loss beside a slow Job", 12, this::loseMember);
    requireFailure(request, Reason.RECOVERY_BLOCKED);
  }

  /// A voter is down and no successor fits. The restore must be able to end all the same.
  void restoreSlowlyAfterLoss() {
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    world.forbidden = Step.CreateVolume.class::isInstance;
    Pod lost = Objects.requireNonNull(kubernetes.pods.get(faults.anyMember(random)));
    kubernetes.deadNodes.put(lost.node, world.now);
    lost.running = false;
    world.tick(Duration.ofSeconds(1));
    faults.runFor(Duration.ofMinutes(5));
    world.recoveries.jobsAreSlow = true;
    world.askForRestore(world.clusterId());
    faults.runFor(Duration.ofMinutes(20));
    assertThat(world.unfinishedRequests()).hasSize(1);
  }

  /// The restore begins after a node is lost, at some point before its member is replaced.
  void restoreSlowlyBefore(Class<? extends Step> repair) {
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    world.forbidden = repair::isInstance;
    String lost = faults.anyMember(random);
    world.loseNodeOf(lost);
    Objects.requireNonNull(kubernetes.pods.get(lost)).running = false;
    world.tick(Duration.ofSeconds(1));
    faults.awaitHealthyVoters(repair::isInstance);
    world.forbidden = _ -> false;
    world.recoveries.jobsAreSlow = true;
    String request = world.askForRestore(world.clusterId());
    faults.heal("a loss before a slow Job", 14);
    requireFailure(request, Reason.RECOVERY_BLOCKED);
  }

  /// The StoreState cannot be written from this stage on. The old members return, and stay.
  void restoreWithUnwritableState(RecoveryRecord.Stage stage) {
    world.forbidden =
        step ->
            step instanceof Step.UpdateClusterState
                && Optional.ofNullable(kubernetes.clusterRecord.origin().recovery())
                    .filter(recovery -> recovery.stage() == stage)
                    .isPresent();
    String request = beginRestore();
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.silentVoters()).as("the old members that are down").isZero();
    requireFailure(request, Reason.REQUEST_REJECTED);
    var pods = Map.copyOf(kubernetes.pods);
    faults.runFor(Duration.ofMinutes(2));
    world.forbidden = _ -> false;
    faults.awaitHealthyVoters(faults::isDone);
    assertThat(kubernetes.pods).isEqualTo(pods);
  }

  void restoreWithRejected(Class<? extends Step> write) {
    world.forbidden =
        step -> write.isInstance(step) && kubernetes.clusterRecord.origin().recovery() != null;
    String request = beginRestore();
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.hasQuorum()).as("the store serves").isTrue();
    requireFailure(request, Reason.REQUEST_REJECTED);
  }

  /// A policy appears after the dry run, and is lifted much later.
  void switchWithRejected(Class<? extends Step> write) {
    String former = world.clusterId();
    world.forbidden =
        step ->
            write.isInstance(step) && kubernetes.clusterRecord.origin().committedRecovery() != null;
    beginRestore();
    faults.runFor(Duration.ofMinutes(12));
    assertThat(kubernetes.clusterRecord.origin().recovery()).as("the switch waits").isNotNull();
    world.forbidden = _ -> false;
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.hasQuorum()).as("the store serves").isTrue();
    assertThat(world.clusterId()).isNotEqualTo(former);
  }

  void loseNewVolumeDuringSwitch() {
    faults.awaitHealthyVoters(faults::isDone);
    world.askForRestore(world.clusterId());
    faults.awaitHealthyVoters(_ -> kubernetes.clusterRecord.origin().committedRecovery() != null);
    RecoveryRecord recovery = Objects.requireNonNull(kubernetes.clusterRecord.origin().recovery());
    world.recoveries.fencedPods.clear();
    world.recoveries.fencedVolumes.clear();
    for (int pass = 0; pass < 30; pass++) {
      world.perform(Planner.next(world.desired, world.observe()).step());
    }
    assertThat(kubernetes.volumes).as("empty volumes that a later cluster would adopt").isEmpty();
    assertThat(Stall.of(world.desired, world.observe()).orElseThrow().why())
        .contains("claimName: " + recovery.survivor());
  }

  /// Reads fail for a moment, after a long copy and again while the recovery is undone.
  void recoverWithFailedReads() {
    world.recoveries.jobsAreSlow = true;
    world.askForRecovery(loseQuorumToCrashes().getFirst(), world.clusterId());
    faults.runFor(Duration.ofMinutes(15));
    world.recoveries.readsFail = true;
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.unfinishedRequests()).hasSize(1);
    kubernetes.requests.clear();
    faults.runFor(Duration.ofSeconds(30));
    world.recoveries.readsFail = false;
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.recoveries.hasJobs()).as("Jobs are left").isFalse();
  }

  void restoreToGatedPod() {
    world.recoveries.podsAreGated = true;
    String request = beginRestore();
    faults.heal("a Pod that never starts", 12);
    requireFailure(request, Reason.RECOVERY_BLOCKED);
  }

  void loseMemberBesideRejectedUndo() {
    world.recoveries.nextJobFails = true;
    world.forbidden =
        step ->
            step instanceof Step.DeleteVolume
                && world.recoveries.fencedVolumes.containsKey(step.member());
    beginRestore();
    faults.heal("a loss beside a claim that cannot be deleted", 4, this::loseMember);
  }

  void losePodBesideRejectedSwitch() {
    world.forbidden =
        step ->
            step instanceof Step.UpdateClusterState save
                && save.clusterRecord().origin().lastRecovery() != null;
    beginRestore();
    assertThat(kubernetes.pods).hasSize(1);
    kubernetes.pods.clear();
    world.tick(Duration.ofSeconds(1));
    faults.runFor(Duration.ofMinutes(1));
    assertThat(world.hasQuorum()).as("the new member is back").isTrue();
  }

  /// The Job of a recovery never starts. The stopped members return, and have a quorum by then.
  void blockedRecovery() {
    List<String> members = loseQuorumToCrashes();
    world.recoveries.jobsAreBlocked = true;
    world.askForRecovery(members.getFirst(), world.clusterId());
    faults.runFor(Duration.ofMinutes(2));
    assertThat(kubernetes.pods).isEmpty();
    faults.heal(
        "a blocked recovery",
        10,
        () -> kubernetes.volumes.values().forEach(volume -> volume.damaged = false));
    assertThat(world.members()).isEqualTo(members);
  }

  /// Only the Pod of a crash-looping member keeps its volume, and a recovery is asked for.
  void recoverBesideDeletedClaim() {
    List<String> members = loseQuorumToCrashes();
    Objects.requireNonNull(kubernetes.volumes.get(members.getLast())).terminating = true;
    world.askForRecovery(members.getFirst(), world.clusterId());
    faults.runFor(Duration.ofMinutes(2));
    assertThat(kubernetes.volumes).containsKey(members.getLast());
    requireFailure("op1", Reason.VOLUME_DELETED);
  }

  /// The first of three members stays sound.
  private List<String> loseQuorumToCrashes() {
    world.scale(3);
    faults.awaitHealthyVoters(faults::isDone);
    faults.discardsDamage = false;
    for (String name : world.members().subList(1, 3)) {
      Objects.requireNonNull(kubernetes.volumes.get(name)).damaged = true;
      world.stop(Objects.requireNonNull(kubernetes.pods.get(name)), 66);
    }
    world.tick(Duration.ofSeconds(1));
    faults.runFor(Duration.ofMinutes(2));
    return world.members();
  }

  private void requireSuccess(String request) {
    assertThat(Objects.requireNonNull(kubernetes.requests.get(request)).progress().phase())
        .isEqualTo(OperationRequest.Phase.SUCCEEDED);
  }

  private void requireFailure(String request, Reason reason) {
    assertThat(Objects.requireNonNull(kubernetes.requests.get(request)).progress().reason())
        .isEqualTo(reason);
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
            .withOrigin(DataOrigin.NONE)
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
    var before = List.of(Map.copyOf(kubernetes.storeMembers), Map.copyOf(fenced.retired));
    faults.runFor(Duration.ofMinutes(1));
    assertThat(List.of(kubernetes.storeMembers, fenced.retired))
        .as("what a stopped operator leaves")
        .isEqualTo(before);
    if (kubernetes.storeMembers.isEmpty() && kubernetes.volumes.isEmpty()) {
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
    var names = new ArrayList<>(kubernetes.storeMembers.keySet());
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
      case 13, 14 -> world.recoveries.nextClaimIsStuck = true;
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
        .filter(named ->
            kubernetes.storeMembers.containsKey(named.getKey()) && isSound(named.getValue()))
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
