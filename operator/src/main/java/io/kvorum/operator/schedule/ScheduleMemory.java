package io.kvorum.operator.schedule;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreBackupScheduleStatus;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What a schedule must remember. It is saved in the status before a run is created, so a restarted
/// operator repeats no run. All times are by the operator's clock.
///
/// @param generation the spec that the retries count for
/// @param fullOwedSince since when a full backup is needed, whatever the schedule says
/// @param current the run that has not been counted yet
@JsonInclude(JsonInclude.Include.NON_NULL)
@JsonIgnoreProperties(ignoreUnknown = true)
public record ScheduleMemory(
    long generation,
    ArchiveCoverage coverage,
    Map<BackupType, Turn> turns,
    @Nullable Instant fullOwedSince,
    @Nullable Current current) {

  /// The history of one type of run.
  ///
  /// @param servedAt the start of the last run that did this type's work
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Turn(Instant servedAt, @Nullable Failure failure) {}

  /// The last of `count` failures in a row.
  public record Failure(int count, Instant at, Finding finding) {}

  /// A run, and the cluster and location that it was started for.
  public record Current(
      String name, BackupType type, Instant startedAt, String clusterId, String location) {}

  /// Reads a status. A memory that cannot be read is none: the schedule then starts anew.
  public static Optional<ScheduleMemory> of(@Nullable StoreBackupScheduleStatus status) {
    if (status == null || status.memory() == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(Serialization.unmarshal(status.memory(), ScheduleMemory.class));
    } catch (KubernetesClientException | IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  public ScheduleMemory {
    Objects.requireNonNull(coverage);
    turns = Collections.unmodifiableMap(new EnumMap<>(turns));
  }

  String text() {
    return Serialization.asJson(this);
  }

  Turn turn(BackupType type) {
    return Objects.requireNonNull(turns.get(type));
  }

  /// When the last run that succeeded began; empty if the destination has no backup.
  public Optional<Instant> savedAt() {
    return Optional.of(turn(BackupType.DELTA).servedAt()).filter(_ -> coverage.newest() != null);
  }
}
