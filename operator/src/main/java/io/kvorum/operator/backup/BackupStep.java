package io.kvorum.operator.backup;

import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.schedule.BackupPhase;
import io.kvorum.operator.schedule.Finding;

/// What an unfinished StoreBackup does next.
sealed interface BackupStep {

  /// Note the start in the status, and then create the Job.
  record Start() implements BackupStep {}

  /// Delete the Job, and wait until its Pods are gone.
  record Stop() implements BackupStep {}

  /// Only report this.
  ///
  /// @param stuck whether somebody has to act
  record Wait(BackupPhase phase, Finding finding, boolean stuck) implements BackupStep {}

  /// End with this result.
  record Succeed(StoreBackupStatus result) implements BackupStep {}

  /// End without a backup.
  record Fail(Finding finding) implements BackupStep {}
}
