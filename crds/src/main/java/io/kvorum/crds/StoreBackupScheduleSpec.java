package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonClassDescription;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// When to save a cluster, where, and for how long.
@JsonClassDescription("When backups are made, and how long they are kept.")
@ApiType
public record StoreBackupScheduleSpec(
    @Required
        @JsonPropertyDescription("The StoreCluster to back up. It must be in the same namespace.")
        ObjectRef clusterRef,
    @Required
        @JsonPropertyDescription(
            "Where the backups are kept. Each timeline gets a directory there.")
        BackupDestination destination,
    @JsonPropertyDescription("Customizes the Jobs, on top of the StoreCluster's spec.job.")
        @Nullable JobSpec job,
    @Required
        @Size(max = 128)
        @Pattern(CRON)
        @JsonPropertyDescription(
            "When to make full backups: minute, hour, day of month, month and day of week, as in cron. Each cluster starts up to 5 minutes later, so that not all start at once.")
        String schedule,
    @Default("UTC")
        @Size(max = 64)
        @Pattern(Api.TIME_ZONE)
        @JsonPropertyDescription("Time zone of both schedules, such as Europe/Berlin.")
        String timeZone,
    @Default("false")
        @JsonPropertyDescription("If true, no backup starts. One that is running finishes.")
        Boolean paused,
    @Default("Immediate")
        @JsonPropertyDescription(
            "When the first backup is made. With Immediate it is made at once. With Scheduled the cluster has no backup until the first time in schedule, unless it was restored or imported.")
        FirstBackup firstBackup,
    @Default("{}") @JsonPropertyDescription("Saves the changes between full backups.")
        Deltas deltas,
    @Default("{}")
        @JsonPropertyDescription("Restores the backups and compares the result with the cluster.")
        Verification verification,
    @Default("{\"keepLast\": 3, \"keep\": {\"daily\": 7, \"weekly\": 4}}")
        @ValidationRule(
            value =
                "has(self.keepLast) || has(self.maxAge) || (has(self.keep) && (has(self.keep.hourly) || has(self.keep.daily) || has(self.keep.weekly) || has(self.keep.monthly)))",
            message = "set at least one rule, or remove retention to get the default")
        @JsonPropertyDescription(
            "Which full backups are kept. The newest one and the newest verified one are always kept. A backup that only a weekly or monthly rule keeps loses its deltas, so it restores only to its own revision.")
        Retention retention,
    @JsonPropertyDescription(
            "Gives up other timelines in the destination for this cluster's. The condition Ready names the values.")
        @Nullable Supersede supersede,
    @JsonPropertyDescription(
            "With Drill, this cluster's backups are restored only by name, and the schedule is never Forked. Unset, it is Production.")
        @Nullable Purpose purpose,
    @Default("Retain")
        @JsonPropertyDescription(
            "What becomes of the backups of status.lastBackup.timeline when the schedule is deleted.")
        DataPolicy whenDeleted) {
  private static final String CRON = "^[0-9*,/-]+( +[0-9A-Za-z*,/-]+){4}$";

  /// When the first backup is made.
  public enum FirstBackup implements ApiName {
    SCHEDULED,
    IMMEDIATE
  }

  /// What the cluster is for.
  public enum Purpose implements ApiName {
    PRODUCTION,
    DRILL
  }

  /// Whether a type of backup is made.
  public enum Mode implements ApiName {
    ENABLED,
    DISABLED
  }

  /// A person's choice between timelines.
  @ApiType
  public record Supersede(
      @Required
          @Size(min = 1, max = 64)
          @JsonPropertyDescription(
              "The timelines to give up, each as TIMELINE/SEQUENCE/REVISION of its last backup. Restores skip them until they save a later write. Retention deletes their backups, except those of a copy of this cluster in another place.")
          List<@Pattern(Api.TIMELINE_END) String> timelines,
      @Required
          @Size(max = 23)
          @Pattern(Api.TIMELINE)
          @JsonPropertyDescription(
              "This cluster's timeline. With any other the field has no effect, so a drill can use the same manifest.")
          String by) {}

  /// How often changes are saved.
  @ApiType
  public record Deltas(
      @Default("Enabled") @JsonPropertyDescription("With Disabled, only full backups are made.")
          Mode mode,
      @Default("5m")
          @Pattern(Api.DURATION)
          @Size(max = 28)
          @ValidationRule(value = "self >= duration('10s')", message = "must be at least 10s")
          @ValidationRule(
              value = "self <= duration('24h')",
              message = "must be at most 24h; to make only full backups, set mode to Disabled")
          @JsonPropertyDescription(
              "Time between deltas, and so about how long a span of writes you can lose if all volumes are lost. While nothing is written, deltas are at least an hour apart.")
          String interval,
      @Default("1Gi")
          @JsonPropertyDescription(
              "A delta needs every change since the last backup, so the members keep those changes even after a compaction, up to this size. Beyond it they drop them: the next backup is then a full one, and the revisions in between cannot be restored.")
          Quantity maxHeldHistory) {}

  /// How often the backups are verified.
  @ApiType
  public record Verification(
      @Default("Enabled") @JsonPropertyDescription("With Disabled, the backups are never verified.")
          Mode mode,
      @Default("30 3 * * *")
          @Size(max = 128)
          @Pattern(CRON)
          @JsonPropertyDescription(
              "When to verify, as in cron. The first verification follows the first backup.")
          String schedule) {}

  /// Which backups are kept.
  @ApiType
  public record Retention(
      @Min(1) @Max(10_000) @JsonPropertyDescription("Keep this many of the newest full backups.")
          @Nullable Integer keepLast,
      @Pattern(Api.DURATION)
          @Size(max = 28)
          @ValidationRule(value = "self >= duration('1m')", message = "must be at least 1m")
          @JsonPropertyDescription(
              "Keep the full backups that are younger than this, such as 720h.")
          @Nullable String maxAge,
      @JsonPropertyDescription("Keep the newest full backup of each hour, day, week or month.")
          @Nullable AgeClasses keep) {}

  /// The number of hours, days, weeks and months that each keep one full backup.
  @ApiType
  public record AgeClasses(
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of hours.") @Nullable Integer hourly,
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of days.") @Nullable Integer daily,
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of weeks.") @Nullable Integer weekly,
      @Min(1) @Max(10_000) @JsonPropertyDescription("Number of months.")
          @Nullable Integer monthly) {}
}
