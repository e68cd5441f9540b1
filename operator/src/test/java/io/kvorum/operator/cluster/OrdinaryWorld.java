package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Reason;
import io.kvorum.crds.StorageSpec;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperationSpec.Fence;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.standby.Phases;
import io.kvorum.operator.certificates.TlsRotationRules;
import io.kvorum.operator.model.DesiredState;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.Plane;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster with users and a schedule, in which only ordinary things happen. People do the
/// [Chores] of the manual in any order, and often begin one before the last has ended. Nobody
/// answers a status, until in some worlds they make one of the [Mistakes].
///
/// Invariants, besides those of the parts: the cluster is never `Stalled`, and its schedule never
/// `Forked`; no rollout stops a voter whose next Pod cannot run; every StoreOperation succeeds; it
/// comes to rest healthy, with all users ready; and after a disaster the manifests from Git restore
/// the newest data.
public final class OrdinaryWorld {
  private static final int MAX_CHORES = 12;
  private static final int MAX_PASSES = 2_000;
  private static final Duration AT_REST = Duration.ofSeconds(55);

  /// The schedules make a full backup, or a delta, in this time.
  private static final Duration FULL_PERIOD = Duration.ofMinutes(22);

  private static final Duration DELTA_PERIOD = Duration.ofMinutes(7);

  private final RandomGenerator random;
  private final BiFunction<DesiredState, ObservedState, Step> planner;
  private final List<String> history = new ArrayList<>();

  /// The accounts as they were at each time, for the backups of that time.
  private final NavigableMap<Instant, FakeUsers.Backup> accounts = new TreeMap<>();

  /// Where the schedule saves.
  FakeBucket bucket = new FakeBucket();

  final Owner owner = new Owner(this);
  final FakeUsers users;
  ClusterSimulation sim;
  FakeBackups backups;
  private StatusChecker status;

  /// The mistake that follows the chores, if any.
  final Mistakes.@Nullable Kind mistake;

  /// Set while a mistake is made and corrected.
  boolean allowsQuestions;

  /// Set while the cluster imports from etcd.
  private @Nullable CutOverSimulation standby;

  /// The cluster ID that last served; empty before any has.
  private String clusterId = "";

  private Step lastStep = new Step.Done("nothing has happened");

  /// The steps since the cluster was last left alone.
  private final List<Step> steps = new ArrayList<>();

  private Prediction prediction = (_, _) -> _ -> {};

  /// Predicts the steps with which a cluster comes to rest, as `kubectl kvorum plan` does.
  public interface Prediction {
    /// Returns the check of the steps that were then made.
    Consumer<List<Step>> of(DesiredState desired, ObservedState observed);
  }

  /// Runs a world, and checks the prediction whenever the cluster is left alone.
  public static void run(RandomGenerator random, Prediction prediction) {
    var world = new OrdinaryWorld(random, PlannerSimulationTest::sound);
    world.prediction = prediction;
    world.run();
  }

  OrdinaryWorld(RandomGenerator random, BiFunction<DesiredState, ObservedState, Step> planner) {
    this.random = random;
    this.planner = planner;
    standby = random.nextInt(6) == 0 ? new CutOverSimulation() : null;
    boolean runsEtcd = random.nextInt(4) == 0;
    sim = standby != null ? standby.world : newCluster(1 + 2 * random.nextInt(3), runsEtcd);
    sim.namesPodSettings = true;
    // A standby's data does not come from the bucket.
    sim.recoveries.restoredFrom = "";
    users = new FakeUsers(sim);
    backups = new FakeBackups(bucket, sim);
    status = newStatus();
    accounts.put(Instant.MIN, users.save());
    Mistakes.Kind[] kinds = Mistakes.Kind.values();
    mistake = random.nextInt(3) == 0 ? kinds[random.nextInt(kinds.length)] : null;
  }

  private ClusterSimulation newCluster(int replicas, boolean runsEtcd) {
    var cluster = new ClusterSimulation(replicas, runsEtcd);
    cluster.namesPodSettings = true;
    cluster.limitSpace(FakeSpace.QUOTA_BYTES);
    cluster.space.writeBytes = 10;
    cluster.space.clientWrites = true;
    cluster.kubernetes.nodes = random.nextInt(5, 8);
    cluster.kubernetes.zones = random.nextBoolean() ? 0 : 3;
    cluster.kubernetes.volumesMove = random.nextBoolean();
    cluster.kubernetes.hidesNodes = cluster.kubernetes.zones == 0 && random.nextInt(3) == 0;
    cluster.certificates.inUse = true;
    cluster.certificates.plane = random.nextBoolean() ? Plane.PEER : Plane.CLIENT;
    return cluster;
  }

  private StatusChecker newStatus() {
    var checker = new StatusChecker(sim, observed -> observed);
    if (!allowsQuestions) {
      checker.expectNoHelp();
    }
    return checker;
  }

  void run() {
    run(() -> live(new Chores(random, this)));
  }

  /// Goes straight to the mistake, where the search for a planted bug is shortest.
  void runMistake(Mistakes.Kind kind) {
    run(() -> {
      sim.afterTick = this::follow;
      new Mistakes(random, this).make(kind);
    });
  }

  boolean isSmall() {
    return standby == null && sim.desired.replicas() == 1;
  }

  private void run(Runnable story) {
    try {
      story.run();
    } catch (AssertionError e) {
      throw new AssertionError("after " + history + ": " + e.getMessage(), e);
    }
  }

  private void live(Chores chores) {
    sim.decide(StorageSpec.ExistingVolumes.ADOPT);
    sim.afterTick = this::follow;
    note(
        "%d members of %s"
            .formatted(sim.desired.replicas(), sim.desired.runsEtcd() ? "etcd" : "Kvorum"));
    if (standby != null) {
      migrate(standby, chores);
    } else if (random.nextInt(3) == 0) {
      chores.delayPlatform(() -> {});
    }
    settle();
    for (int left = random.nextInt(1, MAX_CHORES + 1); left > 0; left--) {
      chores.doAny();
      maybeWait();
    }
    if (mistake != null) {
      new Mistakes(random, this).make(mistake);
    } else if (random.nextBoolean()) {
      loseEverything();
      chores.doAny();
    }
    loseEverything();
    users.checkEnd();
  }

  void note(String event) {
    history.add(event);
  }

  private void migrate(CutOverSimulation cutOver, Chores chores) {
    note("a standby");
    users.importFromSource();
    for (int left = random.nextInt(3); left > 0; left--) {
      chores.editMembers();
      maybeWait();
    }
    settle();
    if (random.nextBoolean()) {
      promote(cutOver, chores);
      return;
    }
    note("a cut-over");
    boolean redirects = random.nextBoolean();
    assertThat(cutOver.awaitEnd(cutOver.cutOver(Fence.ALARM, redirects))).startsWith("Succeeded");
    if (!redirects) {
      note("etcd is stopped by hand");
      cutOver.sourceRuns = false;
      runFor(Duration.ofSeconds(10));
      assertThat(cutOver.awaitEnd(cutOver.cutOver(Fence.NONE, false))).startsWith("Succeeded");
    }
    leave(cutOver);
  }

  /// The source is lost, so the status may call a person. The next disaster may come before the
  /// schedule's next time.
  private void promote(CutOverSimulation cutOver, Chores chores) {
    chores.editSchedule();
    runFor(Duration.ofMinutes(random.nextInt(1, 5)));
    note("a promotion");
    status = new StatusChecker(sim, observed -> observed);
    cutOver.sourceRuns = false;
    runFor(Duration.ofSeconds(random.nextInt(10, 120)));
    String operation = cutOver.cutOver(Fence.NONE, false);
    runUntil(() -> cutOver.record.getPhase() == StandbyRecord.Phase.SOURCE_LOST);
    StandbyState lost =
        StandbyState.newBuilder()
            .setRecord(cutOver.record)
            .setRevision(backups.cluster().data.revision())
            .build();
    assertThat(cutOver.awaitEnd(operation)).startsWith("Succeeded");
    status = newStatus();
    backups.bumpTo(Phases.bumpTo(lost, cutOver.record, sim.now.toEpochMilli()));
    leave(cutOver);
    if (random.nextBoolean()) {
      runFor(Duration.ofMinutes(2));
      restoreFromGit();
    }
  }

  private void leave(CutOverSimulation cutOver) {
    runUntil(cutOver.agents::isEmpty);
    settle();
    standby = null;
    note("a restore takes the place of importFrom");
    owner.upgrade(owner.file());
  }

  /// The Kubernetes objects and the volumes are lost, after the schedule has had its time. Somebody
  /// applies the same manifests again.
  void loseEverything() {
    settle();
    if (random.nextBoolean()) {
      note("a write");
      backups.write();
    }
    awaitSchedule();
    restoreFromGit();
  }

  void awaitSchedule() {
    runFor(backups.makesDeltas() ? DELTA_PERIOD : FULL_PERIOD);
  }

  /// From now on the status may call a person, and the schedule may say `Forked`.
  void allowQuestions() {
    allowsQuestions = true;
    status = newStatus();
  }

  void expectNoQuestions() {
    allowsQuestions = false;
    status.expectNoHelp();
  }

  private void restoreFromGit() {
    note("a disaster");
    // A store that no client has written to is no candidate, and begins empty again.
    assertThat(bucket.candidates())
        .as("the timelines that a restore could take")
        .hasSizeBetween(backups.cluster().data.writes().isEmpty() ? 0 : 1, 1);
    FakeBucket.Cluster lost = backups.cluster();
    owner.install(owner.file(), lost.site);
    settle();
    assertThat(backups.cluster().data.writes())
        .as("the writes that the manifests from Git restore")
        .isEqualTo(lost.data.writes());
    if (!lost.data.writes().isEmpty()) {
      assertThat(backups.cluster().data.revision())
          .as("the revision after a restore")
          .isGreaterThan(lost.data.revision());
    }
  }

  /// Another Kubernetes, or the same one without any object or volume, takes the place of this one.
  void startAnew(FakeBucket destination, String site) {
    ClusterSimulation before = sim;
    sim = newCluster(before.desired.replicas(), before.desired.runsEtcd());
    sim.now = before.now;
    sim.afterTick = this::follow;
    bucket = destination;
    bucket.sites.clear();
    backups = new FakeBackups(bucket, sim);
    backups.cluster().site = site;
    status = newStatus();
    clusterId = "";
  }

  /// All members but one are lost for good. The status may call a person.
  void recoverQuorum(String survivor) {
    status = new StatusChecker(sim, observed -> observed);
    sim.kubernetes.pods.keySet().retainAll(List.of(survivor));
    sim.kubernetes.volumes.keySet().retainAll(List.of(survivor));
    sim.tick(Duration.ofSeconds(1));
    runFor(Duration.ofMinutes(random.nextInt(1, 10)));
    sim.askForRecovery(survivor, sim.clusterId());
    runUntil(() -> sim.unfinishedRequests().isEmpty());
    status = newStatus();
  }

  /// Sometimes not at all, sometimes for a while, and otherwise until the cluster rests.
  void maybeWait() {
    switch (random.nextInt(4)) {
      case 0 -> {}
      case 1 -> runPasses(random.nextInt(1, 30));
      default -> settle();
    }
  }

  /// Waits as `kubectl wait --for=condition=Ready` does, and for the users.
  void settle() {
    note("rest");
    steps.clear();
    Consumer<List<Step>> check = standby == null ? predict() : _ -> {};
    pass();
    runUntil(this::isAtRest);
    check.accept(steps);
    status.requireHealthy();
    assertThat(sim.kubernetes.requests.values())
        .as("the StoreOperations")
        .allMatch(request -> request.progress().phase() == OperationRequest.Phase.SUCCEEDED);
    assertThat(users.complained).as("a StoreUser or spec.auth has reported a problem").isFalse();
  }

  boolean isAtRest() {
    return lastStep instanceof Step.Done
        && sim.converged()
        && (!sim.certificates.inUse || sim.certificates.isSettled())
        && (standby != null || users.settled())
        // A node that has just arrived may make a move due.
        && (standby != null || planner.apply(sim.desired, sim.observe()) instanceof Step.Done);
  }

  StoreClusterStatus status() {
    return Objects.requireNonNull(status.saved());
  }

  /// The plugin sees neither the certificates nor the space that members use.
  private Consumer<List<Step>> predict() {
    boolean inUse = sim.certificates.inUse;
    long writeBytes = sim.space.writeBytes;
    sim.certificates.inUse = false;
    sim.space.writeBytes = 0;
    ObservedState observed = sim.observe();
    sim.certificates.inUse = inUse;
    sim.space.writeBytes = writeBytes;
    return prediction.of(sim.desired, observed);
  }

  void runFor(Duration time) {
    Instant end = sim.now.plus(time);
    runUntil(() -> !sim.now.isBefore(end));
  }

  void runPasses(int count) {
    note(count + " passes");
    for (int pass = 0; pass < count; pass++) {
      pass();
    }
  }

  void runUntil(BooleanSupplier done) {
    for (int pass = 0; !done.getAsBoolean(); pass++) {
      assertThat(pass).as("the passes until %s", lastStep).isLessThan(MAX_PASSES);
      pass();
    }
  }

  private void pass() {
    if (standby != null) {
      standby.round();
      lastStep = standby.steps.getLast();
      ObservedState observed = standby.observe().observed();
      status.verify(observed, planner.apply(sim.desired, observed));
      return;
    }
    ObservedState observed = sim.observe();
    lastStep = planner.apply(sim.desired, observed);
    status.verify(observed, lastStep);
    if (TlsRotationRules.progress(observed.certificates()).isEmpty()) {
      sim.certificates.requireCurrentFilesWork();
    }
    boolean waits = !perform(lastStep) || lastStep instanceof Step.Wait;
    sim.tick(
        lastStep instanceof Step.Done
            ? AT_REST
            : waits ? Duration.ofSeconds(random.nextInt(2, 40)) : Duration.ofMillis(100));
  }

  private boolean perform(Step step) {
    sim.checkRestart(step);
    try {
      sim.performInTime(step, sim.kubernetes.stateVersion);
      steps.add(step);
      return true;
    } catch (FakeStore.Rejected | FakeKubernetes.Forbidden _) {
      return false;
    }
  }

  /// Lets the schedule and the users follow the cluster.
  private void follow() {
    backups.step();
    owner.follow();
    if (!allowsQuestions) {
      assertThat(backups.cluster().forks).as("the schedule says Forked").isEmpty();
    }
    if (!clusterId.equals(sim.clusterId()) && sim.hasQuorum()) {
      takeOver();
    }
    users.followMembers();
    if (!users.settled()) {
      users.step(sim.now, standby == null && sim.store.leader() != null && !sim.desired.paused());
      accounts.put(sim.now, users.save());
    }
  }

  /// New members have the accounts of their backup, or those of the survivor.
  private void takeOver() {
    RecoveryRecord recovery = sim.kubernetes.clusterRecord.origin().committedRecovery();
    if (clusterId.isEmpty()
        ? !sim.recoveries.restoredFrom.isEmpty()
        : recovery != null && recovery.inPlace()) {
      Instant saved = backups.cluster().data.savedAt();
      users.restore(Objects.requireNonNull(accounts.floorEntry(saved)).getValue());
    } else if (!clusterId.isEmpty()) {
      users.restore(users.save());
    }
    clusterId = sim.clusterId();
  }

  boolean warns(Reason reason) {
    return Stream.ofNullable(status().warnings())
        .flatMap(List::stream)
        .anyMatch(warning -> warning.reason() == reason);
  }

  /// Whether clients can write, and a backup can be made.
  boolean serves() {
    return sim.hasQuorum()
        && clusterId.equals(sim.clusterId())
        && !sim.recoveries.keepsClientsOut()
        && users.servesClients();
  }
}
