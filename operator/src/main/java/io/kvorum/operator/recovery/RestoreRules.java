package io.kvorum.operator.recovery;

import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.operator.members.RecordRules;
import io.kvorum.operator.model.BootstrapSource;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.Obstacle;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.SourceRecord;
import io.kvorum.operator.model.SourceRecord.Verdict;
import io.kvorum.operator.model.Step;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Fills the first member's volume from a backup, before that member has a Pod.
///
/// The member then starts as part of an existing cluster, so it cannot form an empty one, whatever
/// has happened to its volume. Only `BootstrapRules` calls these rules, so they never touch a
/// cluster that is bootstrapped.
public final class RestoreRules {

  private RestoreRules() {}

  /// Whether the cluster may start only from restored data.
  public static boolean applies(Situation s) {
    return s.desired().restore() != null || s.origin().restore() != null;
  }

  /// Why no restore can be made with this spec.
  public static Optional<Finding> obstacle(Situation s) {
    if (s.clusterRecord().bootstrapped() || !applies(s) || isRestored(s)) {
      return Optional.empty();
    }
    return s.desired().restore() == null
        ? Optional.of(
            new Finding(
                Reason.RESTORE_FAILED,
                "spec.bootstrap was removed before the restore had finished; put it back, or"
                    + " delete the StoreCluster and create it again to start empty"))
        : Optional.empty();
  }

  /// Why `existingVolumes: Adopt` does not decide alone: `spec.bootstrap` names other data than a
  /// previous cluster's volumes may have. An adoption that has begun goes on.
  public static Optional<String> objectionToAdoption(Situation s) {
    BootstrapSource source = s.desired().restore();
    List<String> volumes = s.observed().existingVolumes();
    if (source == null
        || volumes.isEmpty()
        || !s.observed().leftovers().volumes().isEmpty()
        || s.observed().leftovers().earlier().members()) {
      return Optional.empty();
    }
    String question =
        "PersistentVolumeClaims %s hold data of a previous cluster with this name, but %s; to %s, set spec.storage.existingVolumes to Ignore until the cluster is ready, which keeps the volumes, or remove %s to start from the volumes";
    String names = String.join(", ", volumes);
    return switch (source.kind()) {
      case NEWEST -> Optional.empty();
      case POINT ->
          Optional.of(
                  question.formatted(
                      names,
                      "spec.bootstrap.restore names a point to restore",
                      "restore that point",
                      "the point from spec.bootstrap.restore"))
              .filter(_ -> !ComparisonRules.cameFrom(s, source));
      case IMPORT ->
          Optional.of(
              question.formatted(
                  names,
                  "the source of spec.bootstrap.importFrom may have newer data",
                  "import it",
                  "spec.bootstrap.importFrom"));
    };
  }

  private static boolean isRestored(Situation s) {
    RestoreRecord restore = s.origin().restore();
    ObservedMember seed = restore == null ? null : s.member(restore.member());
    return restore != null && restore.data() != null && seed != null && DataSafety.hasData(seed);
  }

  /// Deletes the Job's copy of a backup that no member may start on. A later cluster would adopt it
  /// as the successor of the retired volumes.
  public static Optional<Step> discard(Situation s) {
    return Optional.ofNullable(s.origin().restore())
        .filter(_ -> isRestored(s))
        .map(restore -> s.member(restore.member()))
        .map(seed ->
            RecordRules.cleanUp(
                seed, false, "the restored backup may be older than the retired volumes"))
        .filter(step -> s.objection(step).isEmpty());
  }

  /// What an Event says if this step completes a restore, or ends it with an empty store. The
  /// Events of a restore's other steps name only Pods and volumes.
  ///
  /// @param isImport whether the first data is a copy of a running etcd
  public static Optional<Finding> completion(Situation s, Step step, boolean isImport) {
    return restored(s, step, isImport)
        .map(message -> new Finding(Reason.RESTORED, message))
        .or(() ->
            step instanceof Step.UpdateClusterState save
                ? EmptyStart.news(s, save.clusterRecord())
                : Optional.empty());
  }

  private static Optional<String> restored(Situation s, Step step, boolean isImport) {
    return switch (step) {
      case Step.UpdateOperationStatus(var request, var progress)
          when request.type() == OperationType.RESTORE
              && progress.phase() == OperationRequest.Phase.SUCCEEDED ->
          Optional.of(
              "the restore of StoreOperation %s is complete: %s"
                  .formatted(request.name(), progress.message()));
      case Step.UpdateClusterState(var next, var _)
          when next.bootstrapped() && !s.clusterRecord().bootstrapped() && !isImport ->
          next.origin()
              .latestData()
              .filter(data -> !data.isEmpty())
              .map(data ->
                  "the restore is complete: the cluster has started with revision %d of %s"
                      .formatted(data.revision(), data.source()));
      case Step.UpdateClusterState(var next, var _) when s.origin().recovery() != null ->
          Optional.ofNullable(next.origin().lastRecovery())
              .filter(
                  last -> LateRestoreRules.isLate(last) && !last.equals(s.origin().lastRecovery()))
              .map(last -> "the restore from spec.bootstrap is complete: " + last.loss());
      default -> Optional.empty();
    };
  }

  /// Why the restore is stuck. A failure is reported until a later Job succeeds.
  public static Optional<Obstacle> stall(Situation s) {
    RestoreRecord restore = s.origin().restore();
    if (obstacle(s).isPresent() || restore == null || s.clusterRecord().bootstrapped()) {
      return obstacle(s).map(why -> new Obstacle(why, true));
    }
    if (s.job() instanceof RestoreJobState.Active job && job.obstacle() != null) {
      return Optional.of(Obstacle.of(new Finding(Reason.JOB_CANNOT_START, job.obstacle())));
    }
    return Optional.ofNullable(restore.failure())
        .map(failure ->
            new Obstacle(
                new Finding(
                    Reason.RESTORE_FAILED,
                    "Job %s failed with %s: %s; the operator tries again later, or at once if you edit spec.bootstrap"
                        .formatted(
                            Naming.restoreJob(restore.member()),
                            failure.reason().text(),
                            failure.message())),
                Obstacle.isPermanent(failure.reason()) && isCurrent(s, restore)));
  }

  /// Records that this member is to be restored. The Job of an abandoned member goes first, because
  /// it keeps that member's volume.
  public static Optional<Step> assign(Situation s, ObservedMember seed) {
    RestoreRecord restore = s.origin().restore();
    if (!applies(s) || (restore != null && restore.member().equals(seed.name()))) {
      return Optional.empty();
    }
    if (restore != null && s.naming().serial(restore.member()).orElse(0) > seed.serial()) {
      return Optional.of(new Step.Wait(seed.name() + " is being removed"));
    }
    if (seed.pod() instanceof PodState.Present pod) {
      return Optional.of(
          pod.terminating() || (pod.phase() == PodState.Phase.RUNNING && !s.needsNewPod(seed, pod))
              ? new Step.Wait(seed.name() + " was started before spec.bootstrap.restore was seen")
              : DataSafety.withoutPod(seed, pod, "spec.bootstrap.restore was added"));
    }
    if (restore != null && !(s.job() instanceof RestoreJobState.Absent)) {
      return Optional.of(s.deleteJob(restore.member(), "the restore begins again"));
    }
    BootstrapSource source = Objects.requireNonNull(s.desired().restore());
    return Optional.of(
        new Step.UpdateClusterState(
            s.clusterRecord()
                .restoring(new RestoreRecord(seed.name(), source.settings(), null, null))
                .withSource(SourceRecord.of(source.id(), Verdict.RESTORED, "", s.observed().now())),
            seed.name() + " will start from a backup"));
  }

  private static boolean isCurrent(Situation s, RestoreRecord restore) {
    BootstrapSource source = s.desired().restore();
    return source != null && source.settings().equals(restore.settings());
  }

  /// The next step towards a filled volume; empty once the member may start on it.
  public static Optional<Step> fill(Situation s, ObservedMember seed) {
    RestoreRecord restore = s.origin().restore();
    if (restore == null) {
      return Optional.empty();
    }
    if (restore.data() != null) {
      return s.job() instanceof RestoreJobState.Present
          ? Optional.of(s.deleteJob(seed.name(), "its result is recorded"))
          : Optional.empty();
    }
    // A Job may just have finished with the old source, so the new one gets a new volume.
    boolean holdsOtherData = restore.failure() != null && restore.failure().foundOtherData();
    return Optional.of(
        isCurrent(s, restore) || holdsOtherData
            ? runJob(s, seed, restore)
            : RecordRules.startAgain(s, seed, "the spec was edited during the restore"));
  }

  private static Step runJob(Situation s, ObservedMember seed, RestoreRecord restore) {
    return switch (s.job()) {
      case RestoreJobState.Absent() ->
          new Step.CreateJob(
              seed.name(),
              seed.record().peerUrl(),
              "",
              "",
              false,
              List.of(),
              "restoring the backup to its volume");
      case RestoreJobState.Unknown(String why) -> new Step.Wait(why);
      case RestoreJobState.Unsettled(String why) -> new Step.Wait(why);
      case RestoreJobState.Active(_, _, _, RestoreJobState.Fallback fallback)
          when fallback != null ->
          fallBack(s, seed.name(), fallback);
      case RestoreJobState.Active job ->
          new Step.Wait(
              "Job "
                  + Naming.restoreJob(seed.name())
                  + " is restoring the backup"
                  + job.progress());
      case RestoreJobState.Succeeded(var _, RestoredData data, var _) -> succeed(s, restore, data);
      case RestoreJobState.Failed failed -> retry(s, restore, failed);
    };
  }

  private static Step succeed(Situation s, RestoreRecord restore, RestoredData data) {
    SourceRecord known = s.origin().source();
    if (!data.isEmpty() || known == null) {
      return save(s, restore.succeeded(data), "revision " + data.revision() + " is restored");
    }
    return new Step.UpdateClusterState(
        s.clusterRecord()
            .restoring(restore.succeeded(data))
            .withSource(
                SourceRecord.of(known.id(), Verdict.EMPTY, data.source(), s.observed().now())),
        "the destination holds no backup, so the cluster starts empty");
  }

  /// Deletes a Job whose Pod has no node, so that it starts again in another way.
  static Step fallBack(Situation s, String member, RestoreJobState.Fallback fallback) {
    return s.deleteJob(
        member,
        "its Pod has no node; it starts again "
            + switch (fallback) {
              case ANY_NODE -> "wherever a member has room";
              case EMPTY_DIR -> "with an emptyDir";
            });
  }

  /// Records a failed Job, and deletes it only for the next attempt, so that its log can be read.
  private static Step retry(Situation s, RestoreRecord restore, RestoreJobState.Failed job) {
    RestoreRecord.Failure failure = restore.failure();
    if (failure == null || !failure.jobUid().equals(job.uid())) {
      return save(
          s,
          restore.failed(job, s.observed().now()),
          "the restore failed with " + job.reason().text());
    }
    return failure.isDueForRetry(s.observed().now())
        ? s.deleteJob(restore.member(), "the restore is retried")
        : new Step.Wait("the restore failed with " + job.reason().text() + " and will be retried");
  }

  private static Step save(Situation s, RestoreRecord restore, String reason) {
    return new Step.UpdateClusterState(s.clusterRecord().restoring(restore), reason);
  }
}
