package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What a schedule has saved.
@JsonClassDescription("What the schedule has saved, and what it does next.")
@ApiType
@RecordBuilder
public record StoreBackupScheduleStatus(
    @JsonPropertyDescription(
            "Generation of the spec that this status describes. It is -1 until the operator has seen the object.")
        @Nullable Long observedGeneration,
    @JsonPropertyDescription(
            "Ready, Reconciling, Stalled, Verified and Continuous. Waiting is present during a problem that may end by itself, and Stalled follows after ten minutes.")
        @Nullable List<Condition> conditions,
    @JsonPropertyDescription(
            "Values in the spec that usually are a mistake, and other timelines or former destinations that could mislead a restore.")
        @Nullable List<Finding> warnings,
    @JsonPropertyDescription("ID of the cluster that the other fields describe, in hexadecimal.")
        @Nullable String clusterID,
    @JsonPropertyDescription("The newest full backup or delta.") @Nullable Point lastBackup,
    @JsonPropertyDescription("The newest verification.") @Nullable BackupVerification verified,
    @JsonPropertyDescription("Oldest revision that can be restored.") @Nullable Long oldestRevision,
    @JsonPropertyDescription("Time of that revision.") @Nullable Instant oldestTime,
    @JsonPropertyDescription(
            "Number of revisions that are in no backup yet, and that a restore would therefore lose. It is updated twice a minute. While the cluster is hibernated, it counts up to the last revision that the operator saw.")
        @Nullable Long unarchivedRevisions,
    @JsonPropertyDescription("Time at which the next full backup is due.")
        @Nullable Instant nextBackupTime,
    @JsonPropertyDescription("Time at which the next verification is due.")
        @Nullable Instant nextVerificationTime) {

  /// The same status with more warnings.
  public StoreBackupScheduleStatus withWarnings(List<Finding> more) {
    var all = new ArrayList<Finding>(warnings == null ? List.of() : warnings);
    all.addAll(more);
    return StoreBackupScheduleStatusBuilder.builder(this)
        .warnings(all.isEmpty() ? null : List.copyOf(all))
        .build();
  }

  /// A state of the store that can be restored.
  @ApiType
  public record Point(
      @JsonPropertyDescription("Revision of the store.") @Nullable Long revision,
      @JsonPropertyDescription("Time at which the store had that revision.") @Nullable Instant time,
      @JsonPropertyDescription("Where the backup is.") @Nullable String uri,
      @JsonPropertyDescription(
              "The history that the backup belongs to: the cluster's ID and a number.")
          @Nullable String timeline) {}
}
