package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import org.jspecify.annotations.Nullable;

/// When to save a cluster, where, and for how long.
@JsonClassDescription("When backups are made, and how long they are kept.")
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record StoreBackupScheduleSpec(
    @Required
        @JsonPropertyDescription("The StoreCluster to back up. It must be in the same namespace.")
        StoreOperationSpec.@Nullable ClusterRef clusterRef,
    @Required
        @JsonPropertyDescription("Where the backups are kept. Each cluster ID gets a folder there.")
        @Nullable BackupDestination destination,
    @JsonPropertyDescription("Customizes the Jobs.") @Nullable BackupJobSpec job,
    @JsonPropertyDescription(
            "Secret with the keys username and password of a user with the role root. It is needed if the store has authentication enabled and asks for no client certificates.")
        TlsPlaneSpec.@Nullable SecretRef authSecretRef,
    @Required
        @Size(max = 128)
        @Pattern(CRON)
        @JsonPropertyDescription(
            "When to make full backups: minute, hour, day of month, month and day of week, as in cron. Each cluster starts up to 5 minutes later, so that not all start at once.")
        @Nullable String schedule,
    @Size(max = 64)
        @Pattern("^[A-Za-z][A-Za-z0-9_+/-]*$")
        @JsonPropertyDescription(
            "Time zone of both schedules, such as Europe/Berlin. Default: UTC.")
        @Nullable String timeZone,
    @JsonPropertyDescription("If true, no backup starts. One that is running finishes.")
        @Nullable Boolean suspend,
    @JsonPropertyDescription("If true, the first backup does not wait for the schedule.")
        @Nullable Boolean immediate,
    @JsonPropertyDescription("Saves the changes between full backups.") @Nullable Deltas deltas,
    @JsonPropertyDescription("Restores the backups and compares the result with the cluster.")
        @Nullable Verification verification,
    @JsonPropertyDescription(
            "Which full backups are kept, each with its deltas. The newest and the newest verified one always are. Default: the last 3, 7 daily and 4 weekly.")
        @Nullable Retention retention,
    @JsonPropertyDescription(
            "If true, the schedule continues the backups of a schedule with another name.")
        @Nullable Boolean takeOver,
    @Size(max = 16)
        @Pattern("^(Retain|Delete)$")
        @JsonPropertyDescription(
            "Retain or Delete the backups of status.clusterID when the schedule is deleted. Default: Retain.")
        @Nullable String onDelete) {

  private static final String CRON = "^[0-9*,/-]+( +[0-9A-Za-z*,/-]+){4}$";

  /// How often changes are saved.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Deltas(
      @JsonPropertyDescription("If false, only full backups are made. Default: true.")
          @Nullable Boolean enabled,
      @Size(max = 16)
          @Pattern("^([1-9][0-9]{1,4}s|[1-9][0-9]{0,3}m|[1-9][0-9]?h)$")
          @JsonPropertyDescription(
              "Time between deltas, such as 30s, 5m or 1h. While the revision stands still, it is at least an hour. Default: 5m.")
          @Nullable String interval,
      @Size(max = 32)
          @Pattern(BackupJobSpec.BYTES)
          @JsonPropertyDescription(
              "How much compacted history the members keep until it is saved. Default: 1Gi.")
          @Nullable String maxHeldHistory) {}

  /// How often the backups are proven.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Verification(
      @JsonPropertyDescription("If false, the backups are never verified. Default: true.")
          @Nullable Boolean enabled,
      @Size(max = 128)
          @Pattern(CRON)
          @JsonPropertyDescription(
              "When to verify, as in cron. The first verification follows the first backup. Default: 30 3 * * *.")
          @Nullable String schedule) {}

  /// Which backups are kept.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Retention(
      @Min(1) @Max(10_000) @JsonPropertyDescription("Keep this many of the newest full backups.")
          @Nullable Integer keepLast,
      @Size(max = 16)
          @Pattern("^[1-9][0-9]{0,4}(m|h|d)$")
          @JsonPropertyDescription(
              "Keep the full backups that are younger than this, such as 36h or 30d.")
          @Nullable String maxAge,
      @JsonPropertyDescription("Keep the newest full backup of each hour, day, week or month.")
          @Nullable AgeClasses keep) {}

  /// The number of hours, days, weeks and months that each keep one full backup.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record AgeClasses(
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of hours.") @Nullable Integer hourly,
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of days.") @Nullable Integer daily,
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of weeks.") @Nullable Integer weekly,
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of months.")
          @Nullable Integer monthly) {}
}
