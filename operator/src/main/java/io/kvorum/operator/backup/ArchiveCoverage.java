package io.kvorum.operator.backup;

import io.kvorum.crds.BackupVerification;
import io.kvorum.crds.StoreBackupStatus;
import java.util.List;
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
    return new ArchiveCoverage(
        clusterId, location, result.in(null, List.of(), null, null), aged ? null : last);
  }

  @Nullable BackupVerification verification() {
    return newest == null ? null : newest.verified();
  }

  /// Whether there is a backup at this location.
  public boolean isAt(String other) {
    return newest != null && location.equals(other);
  }
}
