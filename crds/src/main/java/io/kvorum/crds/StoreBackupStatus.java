package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.kubernetes.api.model.Condition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The progress and the result of a backup.
@JsonClassDescription("Progress and result of the backup.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreBackupStatus(
    @JsonPropertyDescription("Pending, Running, Succeeded or Failed. The last two are final.")
        @Nullable String phase,
    @JsonPropertyDescription(
            "Ready is true once the backup has succeeded. Otherwise its reason and message say what the backup waits for or why it failed. Reconciling and Stalled repeat that for kstatus.")
        @Nullable List<Condition> conditions,
    @JsonPropertyDescription("Time at which the backup reached the front of the queue.")
        @Nullable String startedAt,
    @JsonPropertyDescription("Time at which the backup succeeded or failed.")
        @Nullable String completedAt,
    @JsonPropertyDescription("What was saved: Full, Delta, or None if nothing had changed.")
        @Nullable String kind,
    @JsonPropertyDescription("ID of the cluster, in hexadecimal.") @Nullable String clusterID,
    @JsonPropertyDescription("Name of the backup in the cluster's folder.") @Nullable String name,
    @JsonPropertyDescription("Where the backup is.") @Nullable String uri,
    @JsonPropertyDescription("Size of the backup.") @Nullable Long sizeBytes,
    @JsonPropertyDescription("SHA-256 of the backup, in hexadecimal.") @Nullable String sha256,
    @JsonPropertyDescription("Revision of the store that the backup holds.")
        @Nullable Long revision,
    @JsonPropertyDescription("Time at which the store had that revision.") @Nullable String time,
    @JsonPropertyDescription("Why a full backup was made in place of a delta.")
        @Nullable String gap,
    @JsonPropertyDescription("Oldest revision that the destination could restore afterwards.")
        @Nullable Long oldestRevision,
    @JsonPropertyDescription("Time of that revision.") @Nullable String oldestTime,
    @JsonPropertyDescription(
            "The newest verification in the destination. It is of this backup if the revisions are equal.")
        @Nullable BackupProof verified,
    @JsonPropertyDescription(
            "What went wrong after the backup was saved, such as a failed deletion of old ones.")
        @Nullable String warning) {

  public static final StoreBackupStatus EMPTY =
      new StoreBackupStatus(
          null, null, null, null, null, null, null, null, null, null, null, null, null, null, null,
          null, null);

  /// The same result in another phase.
  public StoreBackupStatus in(
      @Nullable String newPhase,
      @Nullable List<Condition> newConditions,
      @Nullable String started,
      @Nullable String completed) {
    return new StoreBackupStatus(
        newPhase,
        newConditions,
        started,
        completed,
        kind,
        clusterID,
        name,
        uri,
        sizeBytes,
        sha256,
        revision,
        time,
        gap,
        oldestRevision,
        oldestTime,
        verified,
        warning);
  }
}
