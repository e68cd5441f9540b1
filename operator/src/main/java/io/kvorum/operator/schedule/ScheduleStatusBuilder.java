package io.kvorum.operator.schedule;

import io.kvorum.crds.BackupProof;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.schedule.BackupConditions.Readiness;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Computes the status of a schedule from a decision.
public final class ScheduleStatusBuilder {

  private final ScheduleSettings settings;
  private final ObservedSchedule observed;
  private final ScheduleDecision decision;
  private final ArchiveCoverage coverage;
  private final BackupConditions conditions;

  private ScheduleStatusBuilder(
      ScheduleSettings settings,
      ObservedSchedule observed,
      ScheduleDecision decision,
      BackupConditions conditions) {
    this.settings = settings;
    this.observed = observed;
    this.decision = decision;
    this.coverage = decision.memory().coverage();
    this.conditions = conditions;
  }

  public static StoreBackupScheduleStatus of(
      ScheduleSettings settings,
      ObservedSchedule observed,
      ScheduleDecision decision,
      @Nullable StoreBackupScheduleStatus before) {
    var conditions =
        new BackupConditions(
            before == null ? null : before.conditions(), settings.generation(), observed.now());
    return new ScheduleStatusBuilder(settings, observed, decision, conditions).build();
  }

  private StoreBackupScheduleStatus build() {
    addReady();
    addVerified();
    addContinuous();
    StoreBackupStatus newest =
        Objects.requireNonNullElse(coverage.newest(), StoreBackupStatus.EMPTY);
    long saved = Objects.requireNonNullElse(newest.revision(), 0L);
    return new StoreBackupScheduleStatus(
        settings.generation(),
        conditions.list(),
        coverage.clusterId().isEmpty() ? null : coverage.clusterId(),
        coverage.newest() == null
            ? null
            : new StoreBackupScheduleStatus.Point(newest.revision(), newest.time(), newest.uri()),
        newest.verified(),
        newest.oldestRevision(),
        newest.oldestTime(),
        observed.revision().isPresent()
            ? Math.max(0, observed.revision().getAsLong() - saved)
            : null,
        due(BackupType.FULL),
        due(BackupType.VERIFY),
        decision.memory().text());
  }

  private @Nullable String due(BackupType type) {
    Instant due = decision.due().get(type);
    return due == null || settings.suspended() ? null : due.toString();
  }

  private void addReady() {
    Optional<Finding> mistake = mistake();
    Finding obstacle = observed.source().obstacle();
    Optional<Finding> trouble =
        stuckRun()
            .or(() ->
                Stream.of(BackupType.values()).flatMap(type -> failure(type).stream()).findFirst());
    StoreBackupStatus newest = coverage.newest();
    if (mistake.isPresent()) {
      conditions.add(Readiness.STALLED, mistake.get());
    } else if (settings.suspended()) {
      conditions.add(
          Readiness.READY, new Finding("Suspended", "spec.suspend is true, so no backup starts"));
    } else if (obstacle != null) {
      conditions.add(Readiness.RECONCILING, obstacle);
    } else if (trouble.isPresent()) {
      conditions.add(Readiness.STALLED, trouble.get());
    } else if (newest != null) {
      String warning = newest.warning() == null ? "" : "; " + newest.warning();
      conditions.add(
          Readiness.READY,
          new Finding(
              "BackedUp",
              "revision %d is saved in %s%s"
                  .formatted(newest.revision(), coverage.location(), warning)));
    } else if (decision.memory().current() != null || decision.memory().fullOwedSince() != null) {
      conditions.add(
          Readiness.RECONCILING,
          new Finding(
              "FirstBackup",
              "the first backup of cluster " + coverage.clusterId() + " is being made"));
    } else {
      conditions.add(
          Readiness.READY,
          new Finding(
              "Scheduled",
              "the first backup is due at %s; set spec.immediate to make it now"
                  .formatted(due(BackupType.FULL))));
    }
  }

  private Optional<Finding> mistake() {
    if (!observed.rival().isEmpty()) {
      return Optional.of(
          new Finding(
              "DestinationInUse",
              "StoreBackupSchedule %s also saves %s to %s; delete one of the two, or change its destination"
                  .formatted(observed.rival(), settings.cluster(), settings.location())));
    }
    return Optional.of(new Finding("InvalidSchedule", settings.fault()))
        .filter(each -> !each.message().isEmpty());
  }

  private Optional<Finding> stuckRun() {
    return Optional.ofNullable(decision.memory().current())
        .flatMap(current -> observed.run(current.name()))
        .filter(run -> BackupConditions.holds(run.status().conditions(), "Stalled"))
        .map(ObservedSchedule.Run::finding);
  }

  private Optional<Finding> failure(BackupType type) {
    return Optional.ofNullable(decision.memory().turn(type).failure())
        .map(ScheduleMemory.Failure::finding);
  }

  private void addVerified() {
    BackupProof proof = coverage.proof();
    Optional<Finding> failure = failure(BackupType.VERIFY);
    if (!settings.verifies()) {
      conditions.add(
          "Verified", false, new Finding("NoVerification", "spec.verification.enabled is false"));
    } else if (failure.isPresent()) {
      conditions.add("Verified", false, failure.get());
    } else if (proof == null) {
      conditions.add(
          "Verified",
          false,
          new Finding("NotYetVerified", "no backup of this cluster has been verified yet"));
    } else {
      conditions.add("Verified", true, new Finding("HashesEqual", proven(proof)));
    }
  }

  /// Says what a verification showed.
  public static String proven(BackupProof proof) {
    return String.format(
        Locale.ROOT,
        "revision %d was restored in %.1f s and equalled the cluster by hash",
        proof.revision(),
        Objects.requireNonNullElse(proof.restoreSeconds(), 0.0));
  }

  private void addContinuous() {
    ArchiveCoverage.Gap gap = coverage.gap();
    Finding broken;
    if (!settings.wantsDeltas()) {
      broken =
          new Finding("NoDeltas", "spec.deltas.enabled is false, so only full backups are made");
    } else if (!observed.source().hasDeltas()) {
      broken =
          new Finding(
              "NoDeltas", "upstream etcd cannot give deltas, so only full backups are made");
    } else if (coverage.newest() == null) {
      broken = new Finding("NoBackup", "deltas begin after the first full backup");
    } else if (gap != null) {
      broken =
          new Finding(
              "Gap",
              "some revisions before %d cannot be restored, and a full backup was made there: %s"
                  .formatted(gap.revision(), gap.why()));
    } else {
      conditions.add("Continuous", true, new Finding("NoGap", "the deltas have no known gap"));
      return;
    }
    conditions.add("Continuous", false, broken);
  }
}
