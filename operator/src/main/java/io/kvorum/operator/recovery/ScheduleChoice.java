package io.kvorum.operator.recovery;

import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Chooses the schedule whose backups a restore in place reads. One of two may have failed for
/// days, and its backups must not pass for the newest.
///
/// @param clusterId the cluster whose backups are wanted. A status tells only of the present one
public record ScheduleChoice(List<StoreBackupSchedule> schedules, String clusterId) {

  /// Orders schedules by name, with the paused ones last.
  static final Comparator<StoreBackupSchedule> PREFERENCE =
      Comparator.comparing(
              (StoreBackupSchedule each) -> Boolean.TRUE.equals(each.getSpec().paused()))
          .thenComparing(each -> each.getMetadata().getName());

  /// The first schedule whose backups reach a point, or else the [#newest].
  public Optional<StoreBackupSchedule> reaching(BootstrapSpec.@Nullable At at) {
    return schedules.stream()
        .filter(each -> at != null && reaches(each, at))
        .min(PREFERENCE)
        .or(this::newest);
  }

  /// The schedule that has saved the highest revision.
  Optional<StoreBackupSchedule> newest() {
    return schedules.stream()
        .min(Comparator.comparingLong(this::revision).reversed().thenComparing(PREFERENCE));
  }

  private boolean reaches(StoreBackupSchedule schedule, BootstrapSpec.At at) {
    return at.revision() != null
        ? revision(schedule) >= at.revision()
        : lastBackup(schedule)
            .map(StoreBackupScheduleStatus.Point::time)
            .filter(time -> at.time() != null && !time.isBefore(at.time()))
            .isPresent();
  }

  private long revision(StoreBackupSchedule schedule) {
    return lastBackup(schedule).map(StoreBackupScheduleStatus.Point::revision).orElse(0L);
  }

  private Optional<StoreBackupScheduleStatus.Point> lastBackup(StoreBackupSchedule schedule) {
    return Optional.ofNullable(schedule.getStatus())
        .filter(status -> clusterId.equals(status.clusterID()))
        .map(StoreBackupScheduleStatus::lastBackup);
  }
}
