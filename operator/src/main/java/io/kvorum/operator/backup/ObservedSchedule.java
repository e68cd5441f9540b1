package io.kvorum.operator.backup;

import io.kvorum.crds.BackupType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackupSpec;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.ConditionList;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// What a schedule finds around it.
///
/// @param revision the store's revision a few seconds ago, if it is known
/// @param runs the schedule's StoreBackups, oldest first
/// @param rival the schedule that has the better claim to the destination
public record ObservedSchedule(
    Instant now,
    BackupSource source,
    OptionalLong revision,
    List<Run> runs,
    @Nullable String rival) {

  /// A StoreBackup of the schedule.
  public record Run(String name, StoreBackupSpec spec, StoreBackupStatus status) {

    BackupType type() {
      return spec.type();
    }

    RunPhase phase() {
      return BackupRules.phase(status);
    }

    Finding finding() {
      return ConditionList.finding(status.conditions(), ConditionType.READY)
          .orElse(new Finding(Reason.QUEUED, "it has no status yet"));
    }
  }

  /// Whether one of the runs has saved a backup there, under any cluster ID.
  boolean hasSavedIn(String location) {
    return runs.stream()
        .filter(run -> run.phase() == RunPhase.SUCCEEDED)
        .anyMatch(run -> CtlJob.location(run.spec().destination()).equals(location));
  }

  Optional<Run> run(String name) {
    return runs.stream().filter(each -> each.name().equals(name)).findFirst();
  }
}
