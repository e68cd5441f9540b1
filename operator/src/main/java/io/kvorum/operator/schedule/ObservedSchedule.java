package io.kvorum.operator.schedule;

import io.kvorum.crds.StoreBackupSpec;
import io.kvorum.crds.StoreBackupStatus;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// What a schedule finds around it.
///
/// @param revision the store's revision a few seconds ago, if it is known
/// @param runs the schedule's StoreBackups, oldest first
/// @param rival the schedule that has the better claim to the destination; empty if none has
public record ObservedSchedule(
    Instant now, BackupSource source, OptionalLong revision, List<Run> runs, String rival) {

  /// A StoreBackup of the schedule.
  public record Run(String name, StoreBackupSpec spec, StoreBackupStatus status) {

    BackupType type() {
      return BackupType.of(spec.type());
    }

    BackupPhase phase() {
      return BackupPhase.of(status);
    }

    Finding finding() {
      return BackupConditions.finding(status.conditions(), "Ready");
    }
  }

  Optional<Run> run(String name) {
    return runs.stream().filter(each -> each.name().equals(name)).findFirst();
  }
}
