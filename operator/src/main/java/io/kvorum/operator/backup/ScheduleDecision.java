package io.kvorum.operator.backup;

import io.kvorum.crds.BackupType;
import io.kvorum.crds.Finding;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// What to do. Save `memory` first, and only then create and delete.
///
/// @param due when each type of run is or was due; no entry if it never is
/// @param create the StoreBackup to create, if any
/// @param delete the StoreBackups to delete
/// @param failed the run whose failure this decision counts, if any
/// @param wakeAt when the next run can start, if time alone decides that
public record ScheduleDecision(
    ScheduleState memory,
    Map<BackupType, Instant> due,
    Optional<ScheduleState.Current> create,
    List<String> delete,
    Optional<Failed> failed,
    Optional<Instant> wakeAt) {

  /// A run that failed.
  public record Failed(BackupType type, Finding finding) {}
}
