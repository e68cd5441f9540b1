package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.OperationType;
import io.kvorum.crds.StorageSpec;
import io.kvorum.operator.cluster.FakeKubernetes.Pod;
import io.kvorum.operator.cluster.FakeKubernetes.Volume;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.MaintenanceWindow;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.Move;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.VolumeState;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A world in which replies are lost, operators stop before and after their effects, caches are
/// old, a second operator acts on what it saw a while ago, and an owner and the hardware do what
/// they like, short of destroying the data of a quorum: volume claims are deleted under running
/// Pods, edits are rejected by the API or fit no node, the operator is down for an hour or its
/// clock jumps. Then all that ends, edits are undone, and the world has to become what is desired.
/// At last one thing happens to the cluster at rest, and must end as the documentation says.
final class FaultScenario {

  private static final int TURBULENT_PASSES = 150;
  private static final int CALM_PASSES = 2_000;
  private static final int CACHE_DEPTH = 5;
  private static final Duration LONG_STEP = Duration.ofSeconds(55);
  static final List<MaintenanceWindow> NEVER =
      List.of(new MaintenanceWindow(Set.of(), LocalTime.NOON, Duration.ofHours(1), ZoneOffset.UTC));

  private final RandomGenerator random;
  private final BiFunction<DesiredState, ObservedState, Step> planner;
  final ClusterSimulation world;
  final StatusChecker status;
  private final Deque<Seen> cache = new ArrayDeque<>();
  private final double faultRate;
  private int template = 1;
  private boolean hurries;

  /// How much time passes while the planner waits.
  Duration idle = Duration.ofSeconds(20);

  private @Nullable Decided zombie;

  /// Whether the owner deletes neither claims nor the StoreCluster. Without a quorum, or under a
  /// suspended Pod, that would destroy the data.
  boolean keepsClaims;

  /// Whether the owner deletes the data that the status calls damaged.
  boolean discardsDamage = true;

  /// False plants a bug: the operator believes what its caches lack.
  boolean confirmsAbsences = true;

  private record Seen(ObservedState observed, long version) {}

  private record Decided(Step step, long version) {}

  /// @param reported what the status is made of
  FaultScenario(
      RandomGenerator random,
      BiFunction<DesiredState, ObservedState, Step> planner,
      UnaryOperator<ObservedState> reported) {
    this.random = random;
    this.planner = planner;
    this.world = new ClusterSimulation(1 + 2 * random.nextInt(3), random.nextBoolean());
    world.namesPodSettings = true;
    world.scale(world.desired.replicas());
    if (random.nextInt(10) == 0) {
      world.maxLearners = 1;
    }
    this.status = new StatusChecker(world, reported);
    this.faultRate = random.nextDouble() * 0.15;
  }

  /// Makes the run cheap: a third of the passes have as many faults, quiet times pass in long
  /// steps, and the status is checked at every tenth pass or so.
  void hurry() {
    hurries = true;
  }

  void run() {
    liveThroughFaults(() -> {});
    drill();
  }

  /// The same faults, while StoreOperations are created and deleted at random moments. Each ends.
  /// At last one of each type is asked of the cluster at rest, and must succeed.
  void runWithOperations(RandomGenerator asking) {
    liveThroughFaults(() -> askOrCancel(asking));
    reviveNodes();
    status.expectNoProblems();
    String member = anyMember(asking);
    requireSuccess(OperationType.MOVE_LEADER, member);
    assertThat(world.nameOf(String.valueOf(world.store.leader()))).isEqualTo(member);
    member = anyMember(asking);
    requireSuccess(OperationType.REPLACE_MEMBER, member);
    assertThat(world.kubernetes.storeMembers).doesNotContainKey(member);
    requireRest();
  }

  /// The same faults and operations, while statuses are wiped and the StoreState is deleted.
  void runWithLostState(RandomGenerator losing) {
    liveThroughFaults(() -> {
      askOrCancel(losing);
      wipeOrLoseState(losing);
    });
    drill();
  }

  void wipeOrLoseState(RandomGenerator losing) {
    wipeStatuses(losing);
    if (losing.nextInt(40) == 0) {
      world.loseState();
    }
  }

  void wipeStatuses(RandomGenerator losing) {
    if (losing.nextInt(5) == 0) {
      world.wipeStatuses();
      status.wipe();
    }
  }

  /// The same faults, while the CA is deleted at random moments. The last rotation ends.
  void runWithCertificates(RandomGenerator deleting) {
    world.certificates.inUse = true;
    world.certificates.plane = deleting.nextBoolean() ? Plane.PEER : Plane.CLIENT;
    beTurbulent(() -> {
      if (deleting.nextInt(25) == 0) {
        world.certificates.deleteAuthority();
      } else if (deleting.nextInt(50) == 0) {
        world.certificates.loseOverlapNote();
      }
    });
    undoEdits();
    awaitHealthyVoters(_ -> world.converged() && world.certificates.isSettled());
  }

  private void askOrCancel(RandomGenerator asking) {
    switch (asking.nextInt(60)) {
      case 0, 1, 2 -> world.ask(OperationType.REPLACE_MEMBER, anyMember(asking));
      case 3 -> world.ask(OperationType.MOVE_LEADER, anyMember(asking));
      case 4 -> world.ask(OperationType.MOVE_LEADER, "");
      case 5 -> world.kubernetes.requests.values().removeIf(_ -> asking.nextBoolean());
      case 6 -> world.ask(OperationType.ROLLOUT, "");
      default -> {}
    }
  }

  String anyMember(RandomGenerator asking) {
    var names = List.copyOf(world.kubernetes.storeMembers.keySet());
    return names.isEmpty() ? "demo-1" : names.get(asking.nextInt(names.size()));
  }

  private void requireSuccess(OperationType type, String member) {
    String name = world.ask(type, member);
    awaitHealthyVoters(this::isDone);
    assertThat(Objects.requireNonNull(world.kubernetes.requests.get(name)).progress())
        .returns(OperationRequest.Phase.SUCCEEDED, OperationRequest.Progress::phase);
  }

  private void liveThroughFaults(Runnable beforeEachPass) {
    beTurbulent(beforeEachPass);
    calmDown();
  }

  void beTurbulent(Runnable beforeEachPass) {
    int pace = hurries ? 3 : 1;
    for (int pass = 0; pass < TURBULENT_PASSES / pace; pass++) {
      if (random.nextDouble() < pace * faultRate) {
        disturb();
      }
      beforeEachPass.run();
      turbulentPass();
      world.tick(Duration.ofMillis(random.nextInt(100, random.nextInt(10) == 0 ? 60_000 : 3_000)));
    }
  }

  void undoEdits() {
    if (world.desired.replicas() == 0) {
      world.scale(3);
    }
    world.decide(StorageSpec.ExistingVolumes.ADOPT);
    world.kubernetes.unplaceable.clear();
    world.kubernetes.rejected.clear();
    world.kubernetes.mostPods = Integer.MAX_VALUE;
    world.grow(Math.min(world.desired.volumeBytes(), 2 * FakeKubernetes.VOLUME_BYTES));
  }

  void calmDown() {
    undoEdits();
    awaitHealthyVoters(_ -> world.converged());
    // An expansion that was asked for takes effect first.
    world.kubernetes.tick(world.now);
    world.grow(FakeKubernetes.VOLUME_BYTES);
    // Repairs wait for no window.
    awaitHealthyVoters(this::isDone);
    world.follow(true, List.of());
    awaitHealthyVoters(this::isDone);
    requireRest();
    status.requireHealthy();
  }

  boolean isDone(Step step) {
    return step instanceof Step.Done && world.converged();
  }

  /// Members that share a node then move apart.
  private void reviveNodes() {
    world.kubernetes.deadNodes.clear();
    if (!isDone(planner.apply(world.desired, world.observe()))) {
      awaitHealthyVoters(this::isDone);
      requireRest();
    }
    idle = Duration.ofSeconds(4);
  }

  void drill() {
    reviveNodes();
    switch (random.nextInt(9)) {
      case 0, 1 -> heal("lost nodes", 3, this::nodeDown, this::nodeDown);
      case 2 -> heal("a wipe", 1, this::wipe);
      case 3 ->
          heal(
              "damage with a full quota",
              3,
              this::fillQuota,
              () -> breakVolume(volume -> volume.damaged = true));
      case 4 -> undoEdit();
      case 5 -> drain();
      case 6 -> wakeWithoutRecords();
      case 7 -> loseQuorumForGood();
      default -> doPlannedWork();
    }
  }

  /// The cluster is whole again within so many minutes.
  void heal(String what, int minutes, Runnable... faults) {
    List.of(faults).forEach(Runnable::run);
    Instant limit = world.now.plus(Duration.ofMinutes(minutes));
    world.tick(idle);
    awaitHealthyVoters(this::isDone);
    assertThat(world.now).as("whole again after %s", what).isBefore(limit);
  }

  private void fillQuota() {
    world.tick(idle);
    world.kubernetes.mostPods = world.kubernetes.pods.size();
  }

  /// An edit that can't be carried out is taken back at any moment: the members are the same.
  private void undoEdit() {
    DesiredState before = world.desired;
    var members = List.copyOf(world.store.entries());
    switch (random.nextInt(3)) {
      case 0 -> rejectTemplate(world.kubernetes.unplaceable);
      case 1 -> rejectTemplate(world.kubernetes.rejected);
      default -> growInVain();
    }
    runFor(Duration.ofSeconds(random.nextInt(900)));
    world.desired = before;
    awaitHealthyVoters(this::isDone);
    assertThat(world.store.entries()).as("the members after an undone edit").isEqualTo(members);
    status.requireHealthy();
  }

  private void rejectTemplate(Set<String> rejected) {
    newTemplate(world.desired.peerScheme());
    rejected.addAll(List.of(world.desired.templates().http(), world.desired.templates().https()));
  }

  void runFor(Duration time) {
    Instant end = world.now.plus(time);
    Duration usual = idle;
    if (hurries && time.toMinutes() > 2) {
      idle = LONG_STEP;
    }
    awaitHealthyVoters(_ -> !world.now.isBefore(end));
    idle = usual;
  }

  /// Every Pod is evicted, also while the cluster can't grow, unless one or two voters are to
  /// become more. Three voters keep their quorum.
  private void drain() {
    int voters = world.desired.replicas();
    if (voters != 2 && random.nextBoolean()) {
      fillQuota();
      world.scale(5);
      runFor(Duration.ofSeconds(random.nextInt(1, 200)));
      if (world.store.voters().size() == 1) {
        requireVoterStays();
        return;
      }
    }
    for (String name : List.copyOf(world.kubernetes.pods.keySet())) {
      Instant limit = world.now.plus(Duration.ofMinutes(5));
      awaitHealthyVoters(_ ->
          !world.kubernetes.pods.containsKey(name)
              || world.evict(name)
              || world.now.isAfter(limit));
      assertThat(world.now).as("the end of the eviction of %s", name).isBeforeOrEqualTo(limit);
      assertThat(voters < 3 || world.hasQuorum()).as("a quorum without %s", name).isTrue();
    }
  }

  private void requireVoterStays() {
    runFor(Duration.ofMinutes(3));
    for (String name : List.copyOf(world.kubernetes.pods.keySet())) {
      var _ = world.evict(name);
    }
    assertThat(world.hasQuorum()).as("a quorum after the drain of a single voter").isTrue();
  }

  private void wakeWithoutRecords() {
    int replicas = world.desired.replicas();
    var members = List.copyOf(world.store.entries());
    world.scale(0);
    runFor(Duration.ofMinutes(1));
    world.kubernetes.storeMembers.keySet().removeIf(_ -> random.nextInt(4) > 0);
    world.scale(replicas);
    awaitHealthyVoters(this::isDone);
    assertThat(world.store.entries()).as("the members after lost records").isEqualTo(members);
  }

  /// Nothing fixes that, and the status must call somebody.
  private void loseQuorumForGood() {
    for (String name :
        List.copyOf(world.kubernetes.storeMembers.keySet())
            .subList(0, (world.desired.replicas() + 1) / 2)) {
      world.kubernetes.pods.remove(name);
      world.kubernetes.volumes.remove(name);
    }
    world.tick(idle);
    runFor(Duration.ofSeconds(30));
    status.requireStalled();
  }

  /// Nothing fails, so nothing is Degraded or Stalled.
  private void doPlannedWork() {
    status.expectNoProblems();
    newTemplate(random.nextBoolean() ? Scheme.HTTPS : world.desired.peerScheme());
    awaitHealthyVoters(this::isDone);
    if (random.nextBoolean()) {
      world.scale(0);
      runFor(Duration.ofMinutes(3));
    }
    world.scale(random.nextInt(1, 6));
    awaitHealthyVoters(this::isDone);
  }

  void awaitHealthyVoters(Predicate<Step> settled) {
    Step last = null;
    for (int pass = 0; pass < CALM_PASSES; pass++) {
      ObservedState observed = world.observe();
      Step step = planner.apply(world.desired, observed);
      verify(observed, step);
      discardDamaged();
      disownRemoved();
      last = step;
      boolean rejected = !perform(step, world.kubernetes.stateVersion);
      if (settled.test(step)) {
        return;
      }
      boolean waits = rejected || step instanceof Step.Wait || step instanceof Step.Done;
      Duration pause = hurries && step instanceof Step.Done ? LONG_STEP : idle;
      world.tick(waits ? pause : Duration.ofMillis(100));
    }
    throw new AssertionError(
        "not as desired after %s; last step: %s; list: %s; seen: %s"
            .formatted(world.now, last, world.store.entries(), world.observe()));
  }

  private void verify(ObservedState observed, Step step) {
    // The status of a cluster that wakes follows from the one before.
    if (!hurries || random.nextInt(10) == 0 || world.desired.replicas() == 0) {
      status.verify(observed, step);
    } else {
      world.checkRepairs(observed, step);
    }
  }

  /// Only the owner can know that data is damaged which a new template can't read. Called by the
  /// status, they delete Pod and claim. They keep sound data that the quorum needs.
  private void discardDamaged() {
    world.kubernetes.volumes.forEach((name, volume) -> {
      Pod pod = world.kubernetes.pods.get(name);
      if ((volume.damaged || volume.cutOff || volume.failsWith != 0)
          && pod != null
          && discardsDamage
          && status.callsFor(name)
          && (volume.damaged || world.hasQuorum())) {
        volume.terminating = true;
        pod.terminating = true;
      }
    });
  }

  /// Once the StoreState is lost, only the owner knows that a volume on a dead node belongs to a
  /// removed member, and not to a newer store. They follow the status when it asks about that one.
  private void disownRemoved() {
    FakeKubernetes kubernetes = world.kubernetes;
    if (kubernetes.clusterRecord.clusterId() != null) {
      return;
    }
    for (String name : List.copyOf(kubernetes.storeMembers.keySet())) {
      Volume volume = kubernetes.volumes.get(name);
      if (volume != null
          && kubernetes.deadNodes.containsKey(volume.node)
          && world.store.entries().stream().noneMatch(entry -> entry.member().equals(name))
          && status.doubts(name)) {
        kubernetes.storeMembers.remove(name);
        kubernetes.pods.remove(name);
        kubernetes.volumes.remove(name);
      }
    }
  }

  /// Whether a move has failed, and the operator has announced another attempt.
  boolean awaitsMove() {
    return Move.nextAttempt(new Situation(world.desired, world.observe())).isPresent();
  }

  /// A cluster that is as desired costs no writes.
  private void requireRest() {
    if (awaitsMove()) {
      awaitHealthyVoters(step -> isDone(step) && !awaitsMove());
    }
    for (int pass = 0; pass < (hurries ? 2 : 10); pass++) {
      world.tick(Duration.ofMinutes(hurries ? 5 : 1));
      assertThat(world.kubernetes.storeMembers.values())
          .as("a stale removal cause at rest")
          .allMatch(each -> each.record().removalCause() == null);
      Step step = planner.apply(world.desired, world.observe());
      if (!(step instanceof Step.Done)) {
        throw new AssertionError("at rest, yet " + StepText.of(step));
      }
    }
  }

  private void turbulentPass() {
    ObservedState fresh = world.observe();
    cache.addLast(new Seen(fresh, world.kubernetes.stateVersion));
    if (cache.size() > CACHE_DEPTH) {
      cache.removeFirst();
    }
    Seen seen = random.nextInt(5) == 0 ? stale(fresh) : cache.getLast();
    ObservedState observed =
        random.nextInt(20) == 0 ? withoutList(seen.observed()) : seen.observed();
    Step step = planner.apply(world.desired, observed);
    if (observed.equals(fresh)) {
      verify(fresh, step);
    } else {
      world.missRecoveries();
    }
    if (random.nextInt(10) == 0) {
      zombie = new Decided(step, seen.version());
      return;
    }
    perform(step, seen.version());
    if (zombie != null && random.nextInt(4) == 0) {
      if (!(zombie.step() instanceof Step.DeletePod)) {
        performLate(zombie);
      }
      zombie = null;
    }
  }

  /// Now and then a pass finds no StoreOperation in its caches, or nothing of the members.
  void maybeEmptyCaches(RandomGenerator emptying) {
    if (emptying.nextInt(10) > 0) {
      return;
    }
    ObservedState o = world.observe();
    world.missRecoveries();
    boolean all = emptying.nextBoolean();
    var emptied =
        new ObservedState(
            o.now(),
            o.clusterRecord(),
            o.supports(),
            all ? List.of() : o.members(),
            all ? new ReadResult.Unknown<>("no Pod is known") : o.membership(),
            o.clusterId(),
            all ? ObservedState.Leftovers.NONE : o.leftovers(),
            o.rejected(),
            List.of(),
            o.recovery(),
            o.certificates(),
            o.nodes(),
            o.standby(),
            o.generation(),
            o.schedules());
    Step step = planner.apply(world.desired, emptied);
    if (confirmsAbsences
        && AbsenceRules.mustConfirm(world.desired, emptied, step, status.saved())) {
      // The second observation is that of an ordinary pass.
      return;
    }
    status.verifyAbsence(emptied, step);
    perform(step, world.kubernetes.stateVersion);
  }

  /// Caches of Kubernetes are old; the store and its members, and the absence of a volume, are
  /// asked again.
  private Seen stale(ObservedState fresh) {
    Seen old = cache.getFirst();
    var members = new ArrayList<ObservedMember>();
    for (ObservedMember member : old.observed().members()) {
      ObservedMember now =
          fresh.members().stream()
              .filter(m -> m.name().equals(member.name()))
              .findFirst()
              .orElse(null);
      members.add(
          new ObservedMember(
              member.name(),
              member.uid(),
              member.serial(),
              member.seed(),
              member.createdAt(),
              member.record(),
              member.pod(),
              freshVolume(member, now),
              now == null ? new MemberHealth.Silent("gone") : now.health()));
    }
    ObservedState o = old.observed();
    return new Seen(
        new ObservedState(
            fresh.now(),
            o.clusterRecord(),
            o.supports(),
            members,
            fresh.membership(),
            fresh.clusterId(),
            o.leftovers(),
            fresh.rejected(),
            o.requests(),
            world.recoveries.observe(o.clusterRecord()),
            o.certificates(),
            o.nodes(),
            o.standby(),
            fresh.generation(),
            fresh.schedules()),
        old.version());
  }

  private static ReadResult<VolumeState> freshVolume(
      ObservedMember old, @Nullable ObservedMember now) {
    boolean absent = old.volume() instanceof ReadResult.Known<VolumeState>(VolumeState.Absent _);
    return absent && now != null ? now.volume() : old.volume();
  }

  private static ObservedState withoutList(ObservedState o) {
    return new ObservedState(
        o.now(),
        o.clusterRecord(),
        o.supports(),
        o.members(),
        new ReadResult.Unknown<>("the call timed out"),
        o.clusterId(),
        o.leftovers(),
        o.rejected(),
        o.requests(),
        o.recovery(),
        o.certificates(),
        o.nodes(),
        o.standby(),
        o.generation(),
        o.schedules());
  }

  /// False if the store rejected the step, which is tried again after a while. What Kubernetes
  /// rejects gives way to another step at once.
  private boolean perform(Step step, long version) {
    try {
      world.performInTime(step, version);
      return true;
    } catch (FakeKubernetes.Forbidden _) {
      return true;
    } catch (FakeStore.Rejected _) {
      return false;
    }
  }

  private void performLate(Decided decided) {
    try {
      world.perform(decided.step(), decided.version());
    } catch (FakeStore.Rejected | FakeKubernetes.Forbidden _) {
      // The late operator finds the same walls as the one in time.
    }
  }

  private void disturb() {
    switch (random.nextInt(26)) {
      case 0, 1 -> world.scale(random.nextInt(5) == 0 ? 0 : random.nextInt(1, 6));
      case 2 -> pick(world.kubernetes.pods).ifPresent(p -> world.stop(p, 137));
      case 3 -> deletePod();
      case 4 -> deletePodAndVolume();
      case 5 -> wipe();
      case 6 -> nodeDown();
      case 7 -> world.kubernetes.deadNodes.clear();
      case 8 -> world.kubernetes.pods.values().forEach(p -> world.stop(p, 137));
      case 9 -> deleteClaims(pickName());
      case 10 -> deleteClaims("");
      case 11 -> reject(world.kubernetes.unplaceable);
      case 12 -> reject(world.kubernetes.rejected);
      case 13 -> growInVain();
      case 14 -> takeNextName();
      case 15 -> world.tick(Duration.ofHours(1));
      case 16 -> startOver();
      // Not by an hour: set back by just the time that nobody looked, a clock hides that pause.
      case 17 -> world.skew = world.skew.plusMinutes(random.nextBoolean() ? 47 : -47);
      case 18 -> world.kubernetes.deleteClientService();
      case 19 -> world.kubernetes.mostPods = random.nextInt(1, 8);
      case 20 -> world.follow(random.nextBoolean(), random.nextBoolean() ? NEVER : List.of());
      case 21 -> breakVolume(volume -> volume.damaged = true);
      case 22 -> breakVolume(volume -> volume.unmountable = true);
      case 23 -> world.grow(2 * FakeKubernetes.LARGEST_VOLUME);
      case 24 -> world.kubernetes.ownVolumes();
      default -> renew();
    }
  }

  /// The cluster is deleted and applied again. Who was at work on the earlier one is not heard any
  /// more: its objects would belong to nobody and go.
  private void startOver() {
    var volumes = world.kubernetes.volumes.values();
    boolean dataStays = volumes.stream().noneMatch(volume -> volume.terminating);
    boolean settled =
        world.kubernetes.clusterRecord.bootstrapped() || !world.recoveries.mustRestore;
    if (world.store.formed()
        && settled
        && !keepsClaims
        && dataStays
        && world.kubernetes.deadNodes.isEmpty()) {
      world.startOver(random.nextBoolean());
      world.decide(
          random.nextBoolean()
              ? StorageSpec.ExistingVolumes.ADOPT
              : StorageSpec.ExistingVolumes.WAIT);
      cache.clear();
      zombie = null;
    }
  }

  /// Deletes the claim of one member, or with an empty name all of them; Pods hold them.
  private void deleteClaims(String name) {
    world.kubernetes.volumes.forEach((each, volume) -> {
      Pod pod = world.kubernetes.pods.get(each);
      boolean held = pod != null && !pod.terminating && pod.node >= 0;
      if (held && !keepsClaims && (name.isEmpty() || name.equals(each))) {
        volume.terminating = true;
      }
    });
  }

  /// A new template whose Pods are not taken; or all is undone.
  private void reject(Set<String> rejected) {
    if (rejected.isEmpty()) {
      renew();
      rejectTemplate(rejected);
    } else {
      rejected.clear();
    }
  }

  /// Somebody else's claim gets the name that the next member is to have.
  private void takeNextName() {
    String name = world.nextName();
    if (!world.kubernetes.volumes.containsKey(name)) {
      world.kubernetes.foreign.add(name);
    }
  }

  /// The storage class does not let volumes grow.
  private void growInVain() {
    world.kubernetes.volumesGrow = false;
    world.grow(2 * FakeKubernetes.VOLUME_BYTES);
  }

  private <T> Optional<T> pick(SortedMap<String, T> from) {
    var values = List.copyOf(from.values());
    return values.isEmpty()
        ? Optional.empty()
        : Optional.of(values.get(random.nextInt(values.size())));
  }

  void renew() {
    newTemplate(random.nextInt(3) == 0 ? Scheme.HTTPS : world.desired.peerScheme());
  }

  private void newTemplate(Scheme scheme) {
    template++;
    world.use(scheme, new DesiredState.Templates("t" + template, "t" + template + "s"));
  }

  private void deletePod() {
    var names = List.copyOf(world.kubernetes.pods.keySet());
    String name = names.isEmpty() ? "" : names.get(random.nextInt(names.size()));
    Volume volume = world.kubernetes.volumes.get(name);
    boolean volumeStays = volume == null || !volume.terminating;
    if (!name.isEmpty() && (volumeStays || quorumKeepsData(List.of(name)))) {
      Pod pod = Objects.requireNonNull(world.kubernetes.pods.get(name));
      pod.terminating = true;
      pod.running = false;
      pod.finished = random.nextBoolean();
    }
  }

  private void deletePodAndVolume() {
    String name = pickName();
    if (!name.isEmpty() && quorumKeepsData(List.of(name))) {
      Pod pod = world.kubernetes.pods.get(name);
      if (pod != null) {
        pod.terminating = true;
        pod.running = false;
      }
      Objects.requireNonNull(world.kubernetes.volumes.get(name)).terminating = true;
    }
  }

  private void wipe() {
    String name = pickName();
    if (!name.isEmpty() && quorumKeepsData(List.of(name))) {
      Objects.requireNonNull(world.kubernetes.volumes.get(name)).identity = null;
    }
  }

  /// The member's Pod ends, and the next one meets the fault.
  private void breakVolume(Consumer<Volume> fault) {
    String name = pickName();
    Pod pod = world.kubernetes.pods.get(name);
    if (pod != null && quorumKeepsData(List.of(name))) {
      fault.accept(Objects.requireNonNull(world.kubernetes.volumes.get(name)));
      pod.terminating = true;
      pod.running = false;
    }
  }

  private void nodeDown() {
    int node = random.nextInt(5);
    var there = new ArrayList<String>();
    world.kubernetes.volumes.forEach((name, volume) -> {
      if (volume.node == node) {
        there.add(name);
      }
    });
    if (world.kubernetes.deadNodes.size() < 2 && quorumKeepsData(there)) {
      world.kubernetes.deadNodes.put(node, world.now);
      world.kubernetes.pods.values().stream()
          .filter(pod -> pod.node == node)
          .forEach(pod -> pod.running = false);
    }
  }

  String pickName() {
    var names = List.copyOf(world.kubernetes.volumes.keySet());
    return names.isEmpty() ? "" : names.get(random.nextInt(names.size()));
  }

  /// Whether enough voters keep their data, on nodes that live, without these.
  boolean quorumKeepsData(List<String> without) {
    if (!world.store.formed()) {
      return false;
    }
    long intact = 0;
    for (var named : world.kubernetes.volumes.entrySet()) {
      Volume v = named.getValue();
      boolean voter =
          v.identity != null && world.store.byId(v.identity).filter(e -> !e.learner()).isPresent();
      Pod pod = world.kubernetes.pods.get(named.getKey());
      boolean held = pod != null && !pod.terminating && pod.node >= 0;
      boolean there = (!v.terminating || held) && !world.kubernetes.deadNodes.containsKey(v.node);
      if (voter
          && there
          && !v.damaged
          && !v.unmountable
          && !v.cutOff
          && v.failsWith == 0
          && !without.contains(named.getKey())) {
        intact++;
      }
    }
    return intact >= Situation.quorum(world.store.voters().size());
  }
}
