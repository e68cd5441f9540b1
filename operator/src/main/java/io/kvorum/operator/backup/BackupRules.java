package io.kvorum.operator.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.jobs.JobFields;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.ConditionList.Readiness;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.model.Obstacle;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides the next step of an unfinished StoreBackup, and the status that follows. It is pure.
final class BackupRules {

  /// What a StoreBackup finds around it.
  ///
  /// @param orphaned whether its schedule is gone
  /// @param outdated whether the Job has waited for [Jobs#CLAIM_LIMIT]
  /// @param ahead the StoreBackup that it has to wait for
  /// @param rejection why the operator's limits or Kubernetes reject the Job
  record Facts(
      Instant now,
      JobState job,
      String progress,
      BackupSource source,
      boolean clusterExists,
      boolean orphaned,
      boolean outdated,
      @Nullable String ahead,
      @Nullable Obstacle rejection,
      Duration deadline) {

    Facts rejected(Obstacle why) {
      return new Facts(
          now, job, progress, source, clusterExists, orphaned, outdated, ahead, why, deadline);
    }
  }

  private BackupRules() {}

  static BackupStep next(StoreBackup backup, Facts facts) {
    boolean abandoned =
        facts.orphaned() || (!facts.clusterExists() && SavedStatus.of(backup).startTime() != null);
    String job = jobName(backup);
    return switch (facts.job()) {
      case JobState.Succeeded(JsonNode result) -> succeeded(backup, result);
      case JobState.Absent _, JobState.Failed _ when abandoned -> abandoned(backup, facts);
      case JobState.Failed failed -> failed(backup, failed);
      case JobState.Running _, JobState.Waiting _ when abandoned || facts.outdated() ->
          new BackupStep.Stop();
      case JobState.Running _ ->
          new BackupStep.Wait(
              RunPhase.RUNNING,
              new Finding(Reason.RUNNING, "Job " + job + " is running" + facts.progress()));
      case JobState.Waiting(Reason reason, String message, boolean stuck) ->
          stuck
              ? new BackupStep.Blocked(Obstacle.of(new Finding(reason, message)))
              : new BackupStep.Wait(RunPhase.PENDING, new Finding(reason, message));
      case JobState.Absent _ -> start(backup, facts);
    };
  }

  private static BackupStep succeeded(StoreBackup backup, JsonNode json) {
    boolean needsProof = backup.getSpec().type() == BackupType.VERIFIED;
    Optional<StoreBackupStatus> result =
        parse(json)
            .filter(each -> each.revision() != null && (!needsProof || each.verified() != null));
    return result.isPresent()
        ? new BackupStep.Succeed(result.get())
        : new BackupStep.Fail(
            new Finding(
                Reason.JOB_FAILED,
                "Job %s reported an incomplete result: %s".formatted(jobName(backup), json)));
  }

  /// Reads the result of `ctl backup`.
  private static Optional<StoreBackupStatus> parse(JsonNode json) {
    try {
      ObjectNode fields = json.deepCopy();
      // The status of a StoreCluster has the ID without leading zeros.
      fields.put(
          "clusterID",
          Long.toHexString(Long.parseUnsignedLong(json.path("clusterID").asText(), 16)));
      fields.set("type", json.get("kind"));
      fields.set("backupName", json.get("name"));
      for (String text : List.of("gap", "warning", "fork")) {
        if (json.hasNonNull(text)) {
          fields.put(text, JobFields.BACKUP.translate(json.path(text).asText()));
        }
      }
      fields.set("fullBackupReason", fields.get("gap"));
      if (fields.get("verified") instanceof ObjectNode verification) {
        verification.put("restoreDuration", Jobs.restoreDuration(verification));
        if (Jobs.time(verification, "time") == null || !verification.hasNonNull("revision")) {
          return Optional.empty();
        }
      }
      return Optional.of(Serialization.unmarshal(fields.toString(), StoreBackupStatus.class));
    } catch (KubernetesClientException | IllegalArgumentException | DateTimeException _) {
      return Optional.empty();
    }
  }

  private static BackupStep abandoned(StoreBackup backup, Facts facts) {
    return new BackupStep.Fail(
        facts.orphaned()
            ? new Finding(Reason.CANCELLED, "its StoreBackupSchedule was deleted")
            : new Finding(
                Reason.CANCELLED,
                "StoreCluster %s was deleted during the backup; the earlier backups are untouched"
                    .formatted(cluster(backup))));
  }

  /// Adds the object to fix to the command's message, which knows nothing of Kubernetes.
  private static BackupStep failed(StoreBackup backup, JobState.Failed failed) {
    BackupDestination destination = backup.getSpec().destination();

    Optional<Finding> before =
        ConditionList.finding(SavedStatus.of(backup).conditions(), ConditionType.READY);
    String hint =
        switch (failed.reason()) {
          case ACCESS_DENIED -> "check " + credentials(destination);
          case DESTINATION_FULL ->
              destination.volume() == null
                  ? ""
                  : "expand PersistentVolumeClaim " + destination.volume().claimName();
          case DESTINATION_UNAVAILABLE -> "check spec.destination";
          case STORE_UNAVAILABLE ->
              "run kubectl kvorum status %s -n %s"
                  .formatted(cluster(backup), backup.getMetadata().getNamespace());
          case DISK_FULL -> "give the Job more space with spec.job.workVolume";
          case TIMED_OUT ->
              before
                  .filter(each ->
                      each.reason() == Reason.JOB_CANNOT_START
                          || each.reason() == Reason.UNSCHEDULABLE)
                  .map(Finding::message)
                  .orElse("");
          default -> "";
        };
    String words = JobFields.BACKUP.translate(failed.message());
    String message = hint.isEmpty() ? words : words.replaceFirst("\\.$", "") + "; " + hint;
    return new BackupStep.Fail(new Finding(failed.reason(), message));
  }

  private static String credentials(BackupDestination destination) {
    if (destination.s3() != null) {
      return credentials("s3", destination.s3().credentialsSecretRef());
    }
    if (destination.azure() != null) {
      return credentials("azure", destination.azure().credentialsSecretRef());
    }
    if (destination.gcs() != null) {
      return credentials("gcs", destination.gcs().credentialsSecretRef());
    }
    return "that the members' user may write to PersistentVolumeClaim "
        + Objects.requireNonNull(destination.volume()).claimName();
  }

  private static String credentials(String cloud, @Nullable ObjectRef secret) {
    return secret == null
        ? "the identity of the Job's service account, or set spec.destination.%s.credentialsSecretRef"
            .formatted(cloud)
        : "Secret " + secret.name();
  }

  private static BackupStep start(StoreBackup backup, Facts facts) {
    if (facts.ahead() != null) {
      return new BackupStep.Wait(
          RunPhase.PENDING,
          new Finding(
              Reason.QUEUED,
              "StoreBackup "
                  + facts.ahead()
                  + " has the same cluster and destination, and goes first"));
    }
    Instant since =
        Objects.requireNonNullElse(
            SavedStatus.of(backup).startTime(),
            Instant.parse(backup.getMetadata().getCreationTimestamp()));
    boolean isOverdue = facts.now().isAfter(since.plus(facts.deadline()));
    Finding ofCluster = facts.source().obstacle();
    if (ofCluster != null) {
      return isOverdue
          ? new BackupStep.Fail(ofCluster)
          : new BackupStep.Wait(RunPhase.PENDING, ofCluster);
    }
    Obstacle rejection = facts.rejection();
    if (rejection == null) {
      return new BackupStep.Start();
    }
    return isOverdue ? new BackupStep.Fail(rejection.finding()) : new BackupStep.Blocked(rejection);
  }

  /// The obstacle of a Job that the operator's limits or Kubernetes reject.
  static Obstacle rejection(String why, boolean isPermanent) {
    return new Obstacle(
        new Finding(Reason.REQUEST_REJECTED, "the Job is rejected: " + why), isPermanent);
  }

  /// The status that reports a step.
  static StoreBackupStatus status(StoreBackup backup, BackupStep step, Instant now) {
    StoreBackupStatus before = SavedStatus.of(backup);
    var conditions =
        new ConditionList(before.conditions(), backup.getMetadata().getGeneration(), now);
    Instant time = now.truncatedTo(ChronoUnit.SECONDS);
    Instant started = before.startTime();
    return switch (step) {
      case BackupStep.Stop _ -> unchanged(backup, now);
      case BackupStep.Start _ when started != null -> unchanged(backup, now);
      case BackupStep.Start _ -> {
        conditions.add(
            Readiness.RECONCILING,
            new Finding(Reason.STARTING, "Job " + jobName(backup) + " is starting"));
        yield before.in(RunPhase.PENDING, conditions.list(), time, null);
      }
      case BackupStep.Blocked(Obstacle obstacle) ->
          before.in(RunPhase.PENDING, conditions.add(obstacle).list(), started, null);
      case BackupStep.Wait(RunPhase phase, Finding finding) -> {
        conditions.add(Readiness.RECONCILING, finding);
        // The start may have been lost with the status, and the queue goes by it.
        boolean lost = started == null && phase == RunPhase.RUNNING;
        yield before.in(phase, conditions.list(), lost ? time : started, null);
      }
      case BackupStep.Succeed(StoreBackupStatus result) -> {
        conditions.add(Readiness.READY, saved(backup.getSpec().type(), result));
        yield result.in(RunPhase.SUCCEEDED, conditions.list(), started, time);
      }
      case BackupStep.Fail(Finding finding) -> {
        conditions.add(Readiness.STALLED, finding);
        yield before.in(RunPhase.FAILED, conditions.list(), started, time);
      }
    };
  }

  /// The saved status, for the present generation. An edit cannot change the result.
  static StoreBackupStatus unchanged(StoreBackup backup, Instant now) {
    StoreBackupStatus saved = SavedStatus.of(backup);
    return saved.phase() == null
        ? saved
        : saved.in(
            saved.phase(),
            new ConditionList(saved.conditions(), backup.getMetadata().getGeneration(), now).list(),
            saved.startTime(),
            saved.completionTime());
  }

  private static Finding saved(BackupType type, StoreBackupStatus result) {
    String where = result.uri() == null ? "" : " in " + result.uri();
    String saved = "revision %d is saved%s".formatted(result.revision(), where);
    String warning =
        (result.fork() == null ? "" : "; " + result.fork())
            + (result.warning() == null ? "" : "; " + result.warning());
    return type == BackupType.VERIFIED && result.verified() != null
        ? new Finding(
            Reason.HASH_MATCH,
            ScheduleStatusBuilder.describeVerification(result.verified()) + "; " + saved + warning)
        : new Finding(Reason.BACKED_UP, saved + warning);
  }

  /// The StoreBackup that goes before this one; empty if none does. Backups of one cluster to one
  /// place run one at a time, oldest first. One that is stalled holds up no other: a mistyped
  /// Secret must not stop a schedule.
  static Optional<String> ahead(StoreBackup backup, Stream<StoreBackup> all) {
    return all.filter(other -> !other.getMetadata().getUid().equals(backup.getMetadata().getUid()))
        .filter(other -> !other.isMarkedForDeletion() && !phase(SavedStatus.of(other)).isFinal())
        .filter(other ->
            cluster(other).equals(cluster(backup)) && location(other).equals(location(backup)))
        .filter(other ->
            SavedStatus.of(other).startTime() != null
                || BackupObjects.OLDEST_FIRST.compare(other, backup) < 0)
        .filter(other ->
            !ConditionList.holds(SavedStatus.of(other).conditions(), ConditionType.STALLED))
        .min(BackupObjects.OLDEST_FIRST)
        .map(other -> other.getMetadata().getName());
  }

  /// Whether an earlier Job of the backup may have waited for its claim in vain.
  static boolean isLateForClaim(StoreBackup backup, Instant now) {
    Instant started = SavedStatus.of(backup).startTime();
    return started != null && started.isBefore(now.minus(Jobs.CLAIM_LIMIT));
  }

  /// Whether the Job should have room for the whole store. A schedule's deltas are small, and too
  /// frequent for a volume each. But one that cannot continue its chain makes a full backup.
  static boolean mayCopyStore(StoreBackup backup, Optional<StoreBackupSchedule> schedule) {
    return backup.getSpec().type() != BackupType.DELTA
        || schedule.isEmpty()
        || ConditionList.hasReason(
            schedule.map(each -> each.getStatus()).map(each -> each.conditions()).orElse(null),
            ConditionType.READY,
            Reason.DISK_FULL);
  }

  static RunPhase phase(StoreBackupStatus status) {
    return Objects.requireNonNullElse(status.phase(), RunPhase.PENDING);
  }

  static String jobName(StoreBackup backup) {
    return CtlJob.name(backup, "job");
  }

  static String cluster(StoreBackup backup) {
    return backup.getSpec().clusterRef().name();
  }

  static String location(StoreBackup backup) {
    return CtlJob.location(backup.getSpec().destination());
  }
}
