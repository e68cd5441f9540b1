package io.kvorum.operator.cluster;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StorageSpec.ExistingVolumes;
import io.kvorum.node.backup.catalog.NewerBackups;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.RestoreJobState;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/// What a person does with the [ClusterFile] of an [OrdinaryWorld], and what they see then.
final class Owner {
  /// A status needs this long to follow an edit.
  private static final Duration PATIENCE = Duration.ofSeconds(45);

  private final OrdinaryWorld world;
  final FakeRestoreJobs jobs;
  private ClusterFile file = ClusterFile.PRODUCTION;
  private FakeFormerPlaces places;

  /// The bugs that begin with the mistake, so that no chore finds them first.
  final Set<Mistakes.Bug> planted = EnumSet.noneOf(Mistakes.Bug.class);

  /// The timeline that the latest StoreOperation names, or empty.
  private String askedTimeline = "";

  Owner(OrdinaryWorld world) {
    this.world = world;
    this.jobs = new FakeRestoreJobs(world.bucket);
    this.places = new FakeFormerPlaces(jobs);
  }

  ClusterFile file() {
    return file;
  }

  /// Installs the file where no object and no volume is left.
  void install(ClusterFile next, String site) {
    world.startAnew(jobs.bucket(next.prefix()), site);
    world.backups.usePrefix(next.prefix());
    places = new FakeFormerPlaces(jobs);
    apply(next);
  }

  /// Applies another file to the running cluster.
  void upgrade(ClusterFile next) {
    if (!next.prefix().equals(file.prefix())) {
      world.bucket = jobs.bucket(next.prefix());
      world.backups.saveTo(world.bucket);
      world.backups.usePrefix(next.prefix());
    }
    apply(next);
  }

  /// Uninstalls, which keeps the volumes, and installs the file.
  void reinstall(ClusterFile next) {
    world.sim.startOver(false);
    world.backups.applyAgain();
    places = new FakeFormerPlaces(jobs);
    upgrade(next);
  }

  /// Runs `kubectl kvorum restore --yes`, with a timeline unless that is empty.
  void restoreInPlace(String timeline) {
    askedTimeline = timeline;
    world.sim.kubernetes.requests.values().removeIf(Owner::hasFailed);
    world.sim.askForRestore(world.sim.clusterId());
  }

  /// Waits until the cluster rests or calls a person, and returns why it does so.
  Optional<Finding> await() {
    world.runFor(PATIENCE);
    world.runUntil(() -> question().isPresent() || world.isAtRest());
    return question();
  }

  /// Shows the operator what clients have written, and lets it tell the prefixes that are left.
  void follow() {
    FakeBucket.Data data = world.backups.cluster().data;
    if (jobs.bugs.contains(Mistakes.Bug.WRITES_ARE_OVERLOOKED)) {
      data = FakeBucket.Data.EMPTY;
    }
    // With this bug, every store looks as if a client had written.
    world.sim.recoveries.revision =
        data.revision() + (jobs.bugs.contains(Mistakes.Bug.CORRECTION_IS_IGNORED) ? 1 : 0);
    if (!data.writes().isEmpty()) {
      world.sim.recoveries.checks.written.addAll(world.sim.kubernetes.volumes.values());
    }
    if (world.sim.hasQuorum() && !jobs.bugs.contains(Mistakes.Bug.FORMER_PREFIX_IS_NOT_TOLD)) {
      places.step(file.prefix(), world.sim, world.backups);
    }
  }

  private Optional<Finding> question() {
    return world.sim.kubernetes.requests.values().stream()
        .filter(Owner::hasFailed)
        .map(request -> new Finding(request.progress().reason(), request.progress().message()))
        .findFirst()
        .or(() -> ConditionList.ifTrue(world.status().conditions(), ConditionType.STALLED));
  }

  private static boolean hasFailed(OperationRequest request) {
    return request.progress().phase() == OperationRequest.Phase.FAILED;
  }

  private void apply(ClusterFile next) {
    file = next;
    askedTimeline = "";
    ClusterSimulation sim = world.sim;
    boolean ignores =
        file.volumes() == ExistingVolumes.WAIT
            && jobs.bugs.contains(Mistakes.Bug.WAIT_MEANS_IGNORE);
    sim.decide(ignores ? ExistingVolumes.IGNORE : file.volumes());
    sim.restoreAs(
        (jobs.bugs.contains(Mistakes.Bug.ADOPTION_WINS) ? file.withRevision(0) : file).restore());
    sim.recoveries.withBackups = state -> runJob((RestoreJobState.Succeeded) state);
    sim.recoveries.checks.findsNewerBackup =
        check ->
            !NewerBackups.than(
                    jobs.bucket(file.source()).ancestry(),
                    world.backups.cluster().id,
                    check.revision(),
                    check.wasRestored())
                .isEmpty();
  }

  /// A StoreOperation reads the schedule's prefix. One of the [Chores] names the oldest backup.
  private RestoreJobState runJob(RestoreJobState.Succeeded job) {
    FakeBackups backups = world.backups;
    if (world.sim.unfinishedRequests().stream().noneMatch(OperationRequest::runs)) {
      return jobs.run(job, backups, () -> jobs.restore(file));
    }
    return world.allowsQuestions
        ? jobs.run(
            job,
            backups,
            () -> jobs.restoreInPlace(file.prefix(), askedTimeline, backups.cluster()))
        : job;
  }
}
