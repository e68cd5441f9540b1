package io.kvorum.operator.backup;

import io.kvorum.crds.BackupVerification;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.SavedStatus;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What a destination holds of one cluster, by the newest result.
///
/// @param clusterId empty until the cluster has one
/// @param newest the result of the newest run that succeeded, without its conditions
/// @param gap the newest break in the deltas, until the backups before it are deleted
public record ArchiveCoverage(
    String clusterId, String location, @Nullable StoreBackupStatus newest, @Nullable Gap gap) {

  /// The deltas stop somewhere before this revision, for this reason.
  public record Gap(long revision, String reason) {}

  static ArchiveCoverage empty(String clusterId, String location) {
    return new ArchiveCoverage(clusterId, location, null, null);
  }

  /// Adds a result. Any type of run can find a gap, but without deltas there is none.
  ArchiveCoverage with(StoreBackupStatus result, boolean hasDeltas) {
    long revision = Objects.requireNonNullElse(result.revision(), 0L);
    boolean broke = hasDeltas && newest != null && result.fullBackupReason() != null;
    Gap last = broke ? new Gap(revision, Objects.requireNonNull(result.fullBackupReason())) : gap;
    // If nothing older is left at once, the backups were lost, and that must be seen.
    boolean aged =
        !broke
            && last != null
            && result.oldestRevision() != null
            && result.oldestRevision() >= last.revision();
    return new ArchiveCoverage(clusterId, location, result.result(), aged ? null : last);
  }

  @Nullable BackupVerification verification() {
    return newest == null ? null : newest.verified();
  }

  /// Whether a StoreBackup has added its data to the same timeline in the same place.
  boolean isExtendedBy(StoreBackup backup) {
    StoreBackupStatus result = SavedStatus.withoutCopy(backup);
    return newest != null
        && !backup.isMarkedForDeletion()
        && result.phase() == RunPhase.SUCCEEDED
        && result.unconfirmed() == null
        && Objects.equals(result.timeline(), newest.timeline())
        && location.equals(CtlJob.location(backup.getSpec().destination()));
  }

  /// Whether there is a backup at this location.
  public boolean isAt(String other) {
    return newest != null && location.equals(other);
  }
}
