package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The progress and the result of a backup.
@JsonClassDescription("Progress and result of the backup.")
@ApiType
@RecordBuilder
public record StoreBackupStatus(
    @JsonPropertyDescription(
            "Generation of the spec that this status describes. It is -1 until the operator has seen the object.")
        @Nullable Long observedGeneration,
    @JsonPropertyDescription("Succeeded and Failed are final.") @Nullable RunPhase phase,
    @JsonPropertyDescription(
            "Ready is true once the backup has succeeded, Stalled if it has failed or needs help, and Reconciling otherwise. All three say what it waits for or why it failed. Waiting is present during a problem that may end by itself, and Stalled follows after ten minutes.")
        @Nullable List<Condition> conditions,
    @JsonPropertyDescription("Time at which the backup reached the front of the queue.")
        @Nullable Instant startTime,
    @JsonPropertyDescription("Time at which the backup succeeded or failed.")
        @Nullable Instant completionTime,
    @JsonPropertyDescription("What was saved. None means that nothing had changed.")
        @Nullable Saved type,
    @JsonPropertyDescription("ID of the cluster, in hexadecimal.") @Nullable String clusterID,
    @JsonPropertyDescription("Name of the backup in the cluster's directory.")
        @Nullable String backupName,
    @JsonPropertyDescription("Where the backup is.") @Nullable String uri,
    @JsonPropertyDescription("Size of the backup.") @Nullable Long sizeBytes,
    @JsonPropertyDescription("SHA-256 of the backup, in hexadecimal.") @Nullable String sha256,
    @JsonPropertyDescription("Revision of the store that the backup holds.")
        @Nullable Long revision,
    @JsonPropertyDescription("Time at which the store had that revision.") @Nullable Instant time,
    @JsonPropertyDescription("Why a full backup was made in place of a delta.")
        @Nullable String fullBackupReason,
    @JsonPropertyDescription("Oldest revision that the destination could restore afterwards.")
        @Nullable Long oldestRevision,
    @JsonPropertyDescription("Time of that revision.") @Nullable Instant oldestTime,
    @JsonPropertyDescription(
            "The newest verification in the destination. It is of this backup if the revisions are equal.")
        @Nullable BackupVerification verified,
    @JsonPropertyDescription(
            "What went wrong after the backup was saved, such as a failed deletion of old ones.")
        @Nullable String warning,
    @JsonPropertyDescription(
            "The history that the backup belongs to: the cluster's ID and a number.")
        @Nullable String timeline,
    @JsonPropertyDescription(
            "Which other timelines in the destination may be the newest, and how to choose.")
        @Nullable String fork,
    @JsonPropertyDescription("True if the warning names other timelines that matter for a restore.")
        @Nullable Boolean otherTimelines,
    @JsonPropertyDescription(
            "True if the status was lost, and this one comes from the annotation kvorum.io/saved-status. Whoever may edit the StoreBackup can write that, so no schedule counts this result.")
        @Nullable Boolean unconfirmed) {
  public static final StoreBackupStatus EMPTY = StoreBackupStatusBuilder.builder().build();

  /// What a backup holds.
  public enum Saved implements ApiName {
    FULL,
    DELTA,
    NONE
  }

  /// The same result in another phase. The generation is that of the conditions.
  public StoreBackupStatus in(
      @Nullable RunPhase newPhase,
      List<Condition> newConditions,
      @Nullable Instant started,
      @Nullable Instant completed) {
    return StoreBackupStatusBuilder.builder(this)
        .observedGeneration(
            newConditions.isEmpty() ? null : newConditions.getFirst().getObservedGeneration())
        .phase(newPhase)
        .conditions(newConditions)
        .startTime(started)
        .completionTime(completed)
        .build();
  }

  /// The result alone, without the course of the run.
  public StoreBackupStatus result() {
    return in(null, List.of(), null, null);
  }

  /// The same result, marked as one that no Job is known to have reported.
  public StoreBackupStatus asUnconfirmed() {
    List<Condition> all = Objects.requireNonNullElse(conditions, List.of());
    return StoreBackupStatusBuilder.builder(in(phase, all, startTime, completionTime))
        .unconfirmed(true)
        .build();
  }
}
