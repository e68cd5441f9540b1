package io.kvorum.operator.backup;

import io.kvorum.crds.Finding;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackupStatus;

/// What an unfinished StoreBackup does next.
sealed interface BackupStep {

  /// Note the start in the status, and then create the Job.
  record Start() implements BackupStep {}

  /// Delete the Job, and wait until its Pods are gone.
  record Stop() implements BackupStep {}

  /// Only report this.
  ///
  /// @param stuck whether somebody has to act
  record Wait(RunPhase phase, Finding finding, boolean stuck) implements BackupStep {}

  /// End with this result.
  record Succeed(StoreBackupStatus result) implements BackupStep {}

  /// End without a backup.
  record Fail(Finding finding) implements BackupStep {}
}
