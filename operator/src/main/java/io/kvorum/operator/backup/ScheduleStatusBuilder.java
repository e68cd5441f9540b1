package io.kvorum.operator.backup;

import io.fabric8.kubernetes.api.model.Condition;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.BackupVerification;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.backup.ScheduleState.Failure;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.ConditionList.Readiness;
import io.kvorum.operator.model.Obstacle;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Computes the status of a schedule from a decision.
public final class ScheduleStatusBuilder {

  private final ScheduleSettings settings;
  private final ObservedSchedule observed;
  private final ScheduleDecision decision;
  private final ArchiveCoverage coverage;
  private final long savedRevision;
  private final ConditionList conditions;

  private ScheduleStatusBuilder(
      ScheduleSettings settings,
      ObservedSchedule observed,
      ScheduleDecision decision,
      long savedByHand,
      ConditionList conditions) {
    this.settings = settings;
    this.observed = observed;
    this.decision = decision;
    this.coverage = decision.memory().coverage();
    this.savedRevision =
        Math.max(
            savedByHand,
            Optional.ofNullable(coverage.newest()).map(StoreBackupStatus::revision).orElse(0L));
    this.conditions = conditions;
  }

  /// Computes the status.
  ///
  /// @param savedByHand the highest revision that other StoreBackups have added to the schedule's
  ///   timeline, or 0
  public static StoreBackupScheduleStatus of(
      ScheduleSettings settings,
      ObservedSchedule observed,
      ScheduleDecision decision,
      long savedByHand,
      @Nullable StoreBackupScheduleStatus before) {
    var conditions =
        new ConditionList(
            before == null ? null : before.conditions(), settings.generation(), observed.now());
    return new ScheduleStatusBuilder(settings, observed, decision, savedByHand, conditions).build();
  }

  /// The status of a schedule that cannot be planned. It keeps what is known of its last backup,
  /// which a deletion needs, and of its last verification.
  static StoreBackupScheduleStatus stalled(StoreBackupSchedule schedule, Finding why, Instant now) {
    Optional<StoreBackupScheduleStatus> before = Optional.ofNullable(schedule.getStatus());
    Long generation = schedule.getMetadata().getGeneration();
    var conditions =
        new ConditionList(
            before.map(StoreBackupScheduleStatus::conditions).orElse(null), generation, now);
    return new StoreBackupScheduleStatus(
        generation,
        conditions.add(ConditionList.Readiness.STALLED, why).list(),
        null,
        before.map(StoreBackupScheduleStatus::clusterID).orElse(null),
        before.map(StoreBackupScheduleStatus::lastBackup).orElse(null),
        before.map(StoreBackupScheduleStatus::verified).orElse(null),
        null,
        null,
        null,
        null,
        null);
  }

  private StoreBackupScheduleStatus build() {
    addReady();
    addVerified();
    addContinuous();
    StoreBackupStatus newest =
        Objects.requireNonNullElse(coverage.newest(), StoreBackupStatus.EMPTY);
    List<Finding> warnings =
        Stream.concat(settings.warnings().stream(), otherTimelines(newest).stream()).toList();
    OptionalLong revision =
        observed.revision().isPresent() ? observed.revision() : observed.source().lastRevision();
    return new StoreBackupScheduleStatus(
        settings.generation(),
        conditions.list(),
        warnings.isEmpty() ? null : warnings,
        coverage.clusterId().isEmpty() ? null : coverage.clusterId(),
        coverage.newest() == null
            ? null
            : new StoreBackupScheduleStatus.Point(
                newest.revision(), newest.time(), newest.uri(), newest.timeline()),
        newest.verified(),
        newest.oldestRevision(),
        newest.oldestTime(),
        revision.isPresent() ? Math.max(0, revision.getAsLong() - savedRevision) : null,
        due(BackupType.FULL),
        due(BackupType.VERIFIED));
  }

  /// Other timelines that are no fault of this schedule, but matter before a disaster comes.
  private static Optional<Finding> otherTimelines(StoreBackupStatus newest) {
    return Optional.ofNullable(newest.warning())
        .filter(_ -> Boolean.TRUE.equals(newest.otherTimelines()))
        .map(text -> new Finding(Reason.FORKED, text));
  }

  private @Nullable Instant due(BackupType type) {
    Instant due = decision.due().get(type);
    return due == null || settings.spec().paused() ? null : due;
  }

  private void addReady() {
    Optional<Finding> mistake = mistake();
    Finding obstacle = observed.source().obstacle();
    List<Failure> failures =
        Stream.of(BackupType.values()).flatMap(type -> failure(type).stream()).toList();
    Optional<Obstacle> problem =
        Stream.of(
                stuckRun().stream(),
                failures.stream().filter(Failure::needsPerson).map(Failure::obstacle),
                fork().map(Obstacle::of).stream())
            .flatMap(each -> each)
            .min(Comparator.comparing(each -> !each.isPermanent()));
    StoreBackupStatus newest = coverage.newest();
    if (mistake.isPresent()) {
      conditions.add(Obstacle.of(mistake.get()));
    } else if (settings.spec().paused()) {
      conditions.add(
          Readiness.READY, new Finding(Reason.PAUSED, "spec.paused is true, so no backup starts"));
    } else if (obstacle != null) {
      conditions.add(Readiness.RECONCILING, obstacle);
    } else if (problem.isPresent()) {
      conditions.add(problem.get());
    } else if (!failures.isEmpty()) {
      conditions.add(Readiness.RECONCILING, failures.getFirst().finding());
    } else if (newest != null) {
      String warning = newest.warning() == null ? "" : "; " + newest.warning();
      conditions.add(
          Readiness.READY,
          new Finding(
              Reason.BACKED_UP,
              "revision %d is saved in %s%s"
                  .formatted(savedRevision, coverage.location(), warning)));
    } else if (decision.wakeAt().isPresent() && observed.source().growsAfterRestore()) {
      conditions.add(
          Readiness.RECONCILING,
          new Finding(
              Reason.FIRST_BACKUP,
              "the first backup of cluster %s waits until it has all its voters, or until %s"
                  .formatted(coverage.clusterId(), decision.wakeAt().get())));
    } else if (decision.memory().current() != null || decision.memory().fullDueSince() != null) {
      conditions.add(
          Readiness.RECONCILING,
          new Finding(
              Reason.FIRST_BACKUP,
              "the first backup of cluster " + coverage.clusterId() + " is being made"));
    } else {
      conditions.add(
          Readiness.READY,
          new Finding(
              Reason.FIRST_BACKUP,
              "the first backup is due at %s; set spec.firstBackup to Immediate to make it now"
                  .formatted(due(BackupType.FULL))));
    }
  }

  private Optional<Finding> mistake() {
    if (observed.rival() != null) {
      return Optional.of(
          new Finding(
              Reason.DESTINATION_IN_USE,
              "StoreBackupSchedule %s also saves %s to %s; delete one of the two, or change its destination"
                  .formatted(observed.rival(), settings.cluster(), settings.location())));
    }
    return settings.fault().map(fault -> new Finding(Reason.INVALID_SCHEDULE, fault));
  }

  private Optional<Finding> fork() {
    return Optional.ofNullable(coverage.newest())
        .map(StoreBackupStatus::fork)
        .map(text ->
            new Finding(
                Reason.FORKED,
                "%s. To get the data of another timeline, run kubectl kvorum restore %s --from-cluster-id TIMELINE"
                    .formatted(text, settings.cluster())));
  }

  /// The obstacle of the current run, which has its own clock. Any run may wait for a node, so that
  /// alone does not end the readiness.
  private Optional<Obstacle> stuckRun() {
    ObservedSchedule.Run run =
        Optional.ofNullable(decision.memory().current())
            .flatMap(current -> observed.run(current.name()))
            .orElse(null);
    List<Condition> ofRun = run == null ? null : run.status().conditions();
    return ConditionList.ifTrue(ofRun, ConditionType.STALLED)
        .map(why -> new Obstacle(why, true))
        .or(() ->
            ConditionList.ifTrue(ofRun, ConditionType.WAITING)
                .filter(why -> why.reason() != Reason.UNSCHEDULABLE || coverage.newest() == null)
                .map(Obstacle::of));
  }

  private Optional<Failure> failure(BackupType type) {
    return Optional.ofNullable(decision.memory().lastRun(type).failure());
  }

  private void addVerified() {
    BackupVerification verification = coverage.verification();
    Optional<Finding> failure = failure(BackupType.VERIFIED).map(Failure::finding);
    if (!settings.verifies()) {
      conditions.add(
          ConditionType.VERIFIED,
          false,
          new Finding(Reason.DISABLED, "spec.verification.mode is Disabled"));
    } else if (failure.isPresent()) {
      conditions.add(ConditionType.VERIFIED, false, failure.get());
    } else if (verification == null) {
      conditions.add(
          ConditionType.VERIFIED,
          false,
          new Finding(Reason.NO_BACKUP, "no backup of this cluster has been verified yet"));
    } else {
      conditions.add(
          ConditionType.VERIFIED,
          true,
          new Finding(Reason.HASH_MATCH, describeVerification(verification)));
    }
  }

  /// Says what a verification showed.
  public static String describeVerification(BackupVerification verification) {
    return "a test restore of revision %d took %s, and its hash matched the cluster's"
        .formatted(verification.revision(), verification.restoreDuration());
  }

  private void addContinuous() {
    ArchiveCoverage.Gap gap = coverage.gap();
    Finding broken;
    if (fork().isPresent()) {
      broken = fork().orElseThrow();
    } else if (!settings.wantsDeltas()) {
      broken =
          new Finding(
              Reason.DISABLED, "spec.deltas.mode is Disabled, so only full backups are made");
    } else if (!observed.source().hasDeltas()) {
      broken =
          new Finding(
              Reason.DISABLED,
              "upstream etcd does not support deltas, so only full backups are made");
    } else if (coverage.newest() == null) {
      broken = new Finding(Reason.NO_BACKUP, "deltas begin after the first full backup");
    } else if (gap != null) {
      broken =
          new Finding(
              Reason.GAP,
              "some revisions before %d cannot be restored, and a full backup was made there: %s"
                  .formatted(gap.revision(), gap.reason()));
    } else {
      conditions.add(
          ConditionType.CONTINUOUS,
          true,
          new Finding(Reason.AS_EXPECTED, "the deltas have no known gap"));
      return;
    }
    conditions.add(ConditionType.CONTINUOUS, false, broken);
  }
}
