package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// `spec.bootstrap`: the data that a new cluster starts with.
@ApiType
public record BootstrapSpec(
    @JsonPropertyDescription("Starts the cluster from a backup.") @Nullable Restore restore) {
  /// The backup, and the point in it.
  @ApiType
  @ValidationRule(
      value = "has(self.backupRef) != has(self.destination)",
      message = "set exactly one of backupRef and destination")
  @ValidationRule(
      value = "has(self.destination) || !(has(self.clusterID) || has(self.file))",
      message = "clusterID and file need destination")
  @ValidationRule(
      value = "!has(self.file) || !(has(self.clusterID) || has(self.at))",
      message = "a file is restored as it is, without clusterID or at")
  public record Restore(
      @JsonPropertyDescription("A StoreBackup in the same namespace.")
          @Nullable ObjectRef backupRef,
      @JsonPropertyDescription("Where the backups are. No object of the old cluster is needed.")
          @Nullable BackupDestination destination,
      @Size(max = 16)
          @Pattern(Api.CLUSTER_ID)
          @JsonPropertyDescription(
              "ID of the cluster whose backups to use. It is needed if the destination holds several.")
          @Nullable String clusterID,
      @Size(min = 1, max = 512)
          @Pattern(Api.PATH)
          @JsonPropertyDescription(
              "Path of one file in the destination that etcd or Kvorum saved, such as nightly/snapshot.db.")
          @Nullable String file,
      @JsonPropertyDescription(
              "The state to restore. Default: that of backupRef, or the newest in the destination.")
          @Nullable At at,
      @Default("0")
          @Min(0)
          @Max(Api.LARGEST_BUMP)
          @JsonPropertyDescription(
              "Raises the revision by this much and marks it compacted, so that watchers start anew. Use 1000000000 behind a kube-apiserver.")
          Long bumpRevision,
      @JsonPropertyDescription("Customizes the Job that restores. Default: as in backupRef.")
          @Nullable JobSpec job) {}

  /// A point in the history.
  @ApiType
  @ValidationRule(
      value = "has(self.revision) != has(self.time)",
      message = "set exactly one of revision and time")
  public record At(
      @Min(1) @JsonPropertyDescription("The revision to restore.") @Nullable Long revision,
      @JsonPropertyDescription("The time to restore, such as 2026-12-24T18:00:00Z.")
          @Nullable Instant time) {}
}
