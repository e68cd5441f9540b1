/// Runs StoreBackups and StoreBackupSchedules. Nothing here changes a cluster's members.
///
/// [ScheduleReconciler] creates StoreBackups as [SchedulePlanner] decides. [BackupReconciler] runs
/// one Job for each, as [BackupRules] decides. [BackupJobs] builds the Jobs.
@NullMarked
package io.kvorum.operator.backup;

import org.jspecify.annotations.NullMarked;
