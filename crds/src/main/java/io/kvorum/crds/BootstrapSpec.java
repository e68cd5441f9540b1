package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import org.jspecify.annotations.Nullable;

/// `spec.bootstrap`: the data that a new cluster starts with.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record BootstrapSpec(
    @JsonPropertyDescription("Starts the cluster from a backup.") @Nullable Restore restore) {

  /// The most that a revision is raised by. It leaves room for thousands of restores.
  static final long LARGEST_BUMP = 1_000_000_000_000_000L;

  /// The backup, and the point in it.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "has(self.backupRef) != has(self.destination)",
      message = "spec.bootstrap.restore: set exactly one of backupRef and destination")
  @ValidationRule(
      value = "has(self.destination) || !(has(self.clusterID) || has(self.file))",
      message = "spec.bootstrap.restore: clusterID and file need destination")
  @ValidationRule(
      value = "!has(self.file) || !(has(self.clusterID) || has(self.at))",
      message = "spec.bootstrap.restore: a file is restored as it is, without clusterID or at")
  public record Restore(
      @JsonPropertyDescription("A StoreBackup in the same namespace.")
          @Nullable BackupRef backupRef,
      @JsonPropertyDescription("Where the backups are. No object of the old cluster is needed.")
          @Nullable BackupDestination destination,
      @Size(max = 16)
          @Pattern("^[0-9a-f]{1,16}$")
          @JsonPropertyDescription(
              "ID of the cluster whose backups to use. It is needed if the destination holds several.")
          @Nullable String clusterID,
      @Size(min = 1, max = 512)
          @Pattern(BackupDestination.PATH)
          @JsonPropertyDescription(
              "Path of one file in the destination that etcd or Kvorum saved, such as nightly/snapshot.db.")
          @Nullable String file,
      @JsonPropertyDescription(
              "The state to restore. Default: that of backupRef, or the newest in the destination.")
          @Nullable At at,
      @Min(0)
          @Max(LARGEST_BUMP)
          @JsonPropertyDescription(
              "Raises the revision by this much and marks it compacted, so that watchers start anew. Use 1000000000 behind a kube-apiserver. Default: 0.")
          @Nullable Long bumpRevision,
      @JsonPropertyDescription("Customizes the Job that restores. Default: as in backupRef.")
          @Nullable BackupJobSpec job) {}

  /// A reference to a StoreBackup.
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record BackupRef(
      @Required
          @Size(max = 253)
          @Pattern(BackupDestination.OBJECT_NAME)
          @JsonPropertyDescription("Name of the StoreBackup.")
          @Nullable String name) {}

  /// A point in the history.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  @ValidationRule(
      value = "has(self.revision) != has(self.time)",
      message = "spec.bootstrap.restore.at: set exactly one of revision and time")
  public record At(
      @Min(1) @JsonPropertyDescription("The revision to restore.") @Nullable Long revision,
      @Size(max = 40)
          @Pattern(
              "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$")
          @JsonPropertyDescription("The time to restore, such as 2026-12-24T18:00:00Z.")
          @Nullable String time) {}
}
