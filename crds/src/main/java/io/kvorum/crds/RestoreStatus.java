package io.kvorum.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.Nullable;

/// `status.restore`: the progress and the result of `spec.bootstrap.restore`.
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RestoreStatus(
    @JsonPropertyDescription("The first member, whose volume is filled.") @Nullable String member,
    @JsonPropertyDescription("Internal: hash of the settings of the restore.")
        @Nullable String settings,
    @JsonPropertyDescription("The latest failure, until a Job has succeeded.")
        @Nullable Failure failure,
    @JsonPropertyDescription("What was restored.") @Nullable Data data) {

  /// A failed Job.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Failure(
      @JsonPropertyDescription("UID of the Job.") @Nullable String jobUID,
      @JsonPropertyDescription("Reason in one word, such as AccessDenied or Damaged.")
          @Nullable String reason,
      @JsonPropertyDescription("What is wrong, and what to do.") @Nullable String message,
      @JsonPropertyDescription("Number of Jobs that failed in a row.") @Nullable Integer count,
      @JsonPropertyDescription("Time of the failure.") @Nullable String time) {}

  /// The data that a Job has put on a volume.
  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Data(
      @JsonPropertyDescription("Where the data came from.") @Nullable String source,
      @JsonPropertyDescription("Revision of the data, before bumpRevision was added.")
          @Nullable Long revision,
      @JsonPropertyDescription("Time at which the store had that revision, if it is known.")
          @Nullable String time,
      @JsonPropertyDescription("ID of the new cluster, in hexadecimal.") @Nullable String clusterID,
      @JsonPropertyDescription("Seconds that the restore took.") @Nullable Double seconds,
      @JsonPropertyDescription("Why the data may not be what was expected.")
          @Nullable String warning) {}
}
