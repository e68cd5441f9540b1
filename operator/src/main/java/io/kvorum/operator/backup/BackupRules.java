package io.kvorum.operator.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.TlsPlaneSpec;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.schedule.BackupConditions;
import io.kvorum.operator.schedule.BackupConditions.Readiness;
import io.kvorum.operator.schedule.BackupPhase;
import io.kvorum.operator.schedule.BackupSource;
import io.kvorum.operator.schedule.BackupType;
import io.kvorum.operator.schedule.Finding;
import io.kvorum.operator.schedule.ScheduleStatusBuilder;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Decides the next step of an unfinished StoreBackup, and the status that follows. It is pure.
final class BackupRules {

  /// What a StoreBackup finds around it.
  ///
  /// @param orphaned whether its schedule is gone
  /// @param ahead the StoreBackup that it has to wait for; empty if there is none
  /// @param refusal why the operator's limits or Kubernetes refuse the Job; empty if neither does
  record Facts(
      Instant now,
      JobState job,
      BackupSource source,
      boolean clusterExists,
      boolean orphaned,
      String ahead,
      String refusal) {

    Facts refused(String why) {
      return new Facts(now, job, source, clusterExists, orphaned, ahead, why);
    }
  }

  private BackupRules() {}

  static BackupStep next(StoreBackup backup, Facts facts) {
    boolean abandoned =
        facts.orphaned() || (!facts.clusterExists() && status(backup).startedAt() != null);
    String job = jobName(backup);
    return switch (facts.job()) {
      case JobState.Succeeded(JsonNode result) -> succeeded(backup, result);
      case JobState.Absent _, JobState.Failed _ when abandoned -> abandoned(backup, facts);
      case JobState.Failed failed -> failed(backup, failed);
      case JobState.Running _, JobState.Waiting _ when abandoned -> new BackupStep.Stop();
      case JobState.Running _ ->
          new BackupStep.Wait(
              BackupPhase.RUNNING, new Finding("JobRunning", "Job " + job + " is running"), false);
      case JobState.Waiting(String reason, String message, boolean stuck) ->
          new BackupStep.Wait(BackupPhase.PENDING, new Finding(reason, message), stuck);
      case JobState.Absent _ -> start(backup, facts);
    };
  }

  private static BackupStep succeeded(StoreBackup backup, JsonNode json) {
    boolean needsProof = BackupType.of(backup.getSpec().type()) == BackupType.VERIFY;
    Optional<StoreBackupStatus> result =
        parse(json)
            .filter(each -> each.revision() != null && (!needsProof || each.verified() != null));
    return result.isPresent()
        ? new BackupStep.Succeed(result.get())
        : new BackupStep.Fail(
            new Finding(
                "NoResult",
                "Job %s reported an incomplete result: %s".formatted(jobName(backup), json)));
  }

  /// The fields of a result have the same names in the status.
  private static Optional<StoreBackupStatus> parse(JsonNode json) {
    try {
      ObjectNode fields = json.deepCopy();
      // The status of a StoreCluster has the ID without leading zeros.
      fields.put(
          "clusterID",
          Long.toHexString(Long.parseUnsignedLong(json.path("clusterID").asText(), 16)));
      if (json.has("verified")) {
        // Metrics are made from this time.
        var _ = Instant.parse(json.at("/verified/time").asText());
      }
      return Optional.of(Serialization.unmarshal(fields.toString(), StoreBackupStatus.class));
    } catch (KubernetesClientException | IllegalArgumentException | DateTimeException _) {
      return Optional.empty();
    }
  }

  private static BackupStep abandoned(StoreBackup backup, Facts facts) {
    return new BackupStep.Fail(
        facts.orphaned()
            ? new Finding("ScheduleDeleted", "its StoreBackupSchedule was deleted")
            : new Finding(
                "ClusterDeleted",
                "StoreCluster %s was deleted during the backup; the earlier backups are untouched"
                    .formatted(cluster(backup))));
  }

  /// Adds the object to mend to the command's own words, which know nothing of Kubernetes.
  private static BackupStep failed(StoreBackup backup, JobState.Failed failed) {
    BackupDestination destination = Objects.requireNonNull(backup.getSpec().destination());
    TlsPlaneSpec.SecretRef login = backup.getSpec().authSecretRef();
    Finding before = BackupConditions.finding(status(backup).conditions(), "Ready");
    String hint =
        switch (failed.reason()) {
          case "AccessDenied" -> "check " + credentials(destination);
          case "DestinationFull" ->
              destination.volume() == null
                  ? ""
                  : "expand PersistentVolumeClaim " + destination.volume().claimName();
          case "NoSuchBucket", "DestinationUnavailable" -> "check spec.destination";
          case "DestinationInUse" ->
              "if that owner is gone for good, set spec.takeOver in the schedule";
          case "StoreRefused" ->
              login == null
                  ? "if the store has users, set spec.authSecretRef"
                  : "check Secret " + login.name();
          case "StoreUnavailable" -> "run kubectl kvorum status " + cluster(backup);
          case "DiskFull" -> "give the Job more room with spec.job.workVolume";
          case "DeadlineExceeded" ->
              before.reason().equals("JobCannotStart") ? before.message() : "";
          default -> "";
        };
    String message =
        hint.isEmpty() ? failed.message() : failed.message().replaceFirst("\\.$", "") + "; " + hint;
    return new BackupStep.Fail(new Finding(failed.reason(), message));
  }

  private static String credentials(BackupDestination destination) {
    BackupDestination.S3 s3 = destination.s3();
    if (s3 == null) {
      return "that the members' user may write to PersistentVolumeClaim "
          + Objects.requireNonNull(destination.volume()).claimName();
    }
    return s3.credentialsSecretRef() == null
        ? "the identity of spec.job.serviceAccountName, or set spec.destination.s3.credentialsSecretRef"
        : "Secret " + s3.credentialsSecretRef().name();
  }

  private static BackupStep start(StoreBackup backup, Facts facts) {
    if (!facts.ahead().isEmpty()) {
      return new BackupStep.Wait(
          BackupPhase.PENDING,
          new Finding(
              "Queued",
              "StoreBackup "
                  + facts.ahead()
                  + " has the same cluster and destination, and goes first"),
          false);
    }
    Finding obstacle = facts.source().obstacle();
    if (obstacle == null && facts.refusal().isEmpty()) {
      return new BackupStep.Start();
    }
    Finding finding =
        Objects.requireNonNullElse(
            obstacle, new Finding("JobRefused", "the Job is refused: " + facts.refusal()));
    String since =
        Objects.requireNonNullElse(
            status(backup).startedAt(), backup.getMetadata().getCreationTimestamp());
    return facts.now().isAfter(Instant.parse(since).plus(CtlJob.deadline(backup.getSpec().job())))
        ? new BackupStep.Fail(finding)
        : new BackupStep.Wait(BackupPhase.PENDING, finding, obstacle == null);
  }

  /// The status that reports a step.
  static StoreBackupStatus status(StoreBackup backup, BackupStep step, Instant now) {
    StoreBackupStatus before = status(backup);
    var conditions =
        new BackupConditions(
            before.conditions(),
            Objects.requireNonNullElse(backup.getMetadata().getGeneration(), 0L),
            now);
    String time = now.truncatedTo(ChronoUnit.SECONDS).toString();
    String started = before.startedAt();
    return switch (step) {
      case BackupStep.Stop _ -> before;
      case BackupStep.Start _ when started != null -> before;
      case BackupStep.Start _ -> {
        conditions.add(
            Readiness.RECONCILING,
            new Finding("JobStarting", "Job " + jobName(backup) + " is starting"));
        yield before.in(BackupPhase.PENDING.text(), conditions.list(), time, null);
      }
      case BackupStep.Wait(BackupPhase phase, Finding finding, boolean stuck) -> {
        conditions.add(stuck ? Readiness.STALLED : Readiness.RECONCILING, finding);
        yield before.in(phase.text(), conditions.list(), started, null);
      }
      case BackupStep.Succeed(StoreBackupStatus result) -> {
        conditions.add(Readiness.READY, saved(BackupType.of(backup.getSpec().type()), result));
        yield result.in(BackupPhase.SUCCEEDED.text(), conditions.list(), started, time);
      }
      case BackupStep.Fail(Finding finding) -> {
        conditions.add(Readiness.STALLED, finding);
        yield before.in(BackupPhase.FAILED.text(), conditions.list(), started, time);
      }
    };
  }

  private static Finding saved(BackupType type, StoreBackupStatus result) {
    String where = result.uri() == null ? "" : " in " + result.uri();
    String saved = "revision %d is saved%s".formatted(result.revision(), where);
    String warning = result.warning() == null ? "" : "; " + result.warning();
    return type == BackupType.VERIFY && result.verified() != null
        ? new Finding(
            "HashesEqual", ScheduleStatusBuilder.proven(result.verified()) + "; " + saved + warning)
        : new Finding("BackedUp", saved + warning);
  }

  /// The StoreBackup that goes before this one; empty if none does. Backups of one cluster to one
  /// place run one at a time, oldest first. One that is stalled holds up no other: a mistyped
  /// Secret must not stop a schedule.
  static String ahead(StoreBackup backup, List<StoreBackup> all) {
    return all.stream()
        .filter(other -> !other.getMetadata().getUid().equals(backup.getMetadata().getUid()))
        .filter(
            other -> !other.isMarkedForDeletion() && !BackupPhase.of(other.getStatus()).isFinal())
        .filter(other ->
            cluster(other).equals(cluster(backup)) && location(other).equals(location(backup)))
        .filter(other ->
            status(other).startedAt() != null
                || BackupObjects.OLDEST_FIRST.compare(other, backup) < 0)
        .filter(other -> !BackupConditions.holds(status(other).conditions(), "Stalled"))
        .min(BackupObjects.OLDEST_FIRST)
        .map(other -> other.getMetadata().getName())
        .orElse("");
  }

  static StoreBackupStatus status(StoreBackup backup) {
    return Objects.requireNonNullElse(backup.getStatus(), StoreBackupStatus.EMPTY);
  }

  static String jobName(StoreBackup backup) {
    return CtlJob.name(backup, "job");
  }

  static String cluster(StoreBackup backup) {
    return Objects.requireNonNull(Objects.requireNonNull(backup.getSpec().clusterRef()).name());
  }

  static String location(StoreBackup backup) {
    return CtlJob.location(Objects.requireNonNull(backup.getSpec().destination()));
  }
}
