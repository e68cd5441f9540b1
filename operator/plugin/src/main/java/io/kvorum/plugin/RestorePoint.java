package io.kvorum.plugin;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RunPhase;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.objects.Labels;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The state that a restore goes back to, as far as Kubernetes' objects tell. The factories reject
/// a point that is known to be out of range.
///
/// @param source the words for where the data comes from
/// @param isOwnPast whether the revision and the time are those of the present store
record RestorePoint(
    String source,
    @Nullable Long revision,
    @Nullable Instant time,
    boolean isOwnPast,
    List<String> warnings) {

  /// The newest backup in the schedule's destination. The schedule's status does not know those
  /// that were made by hand.
  static RestorePoint ofNewest(
      StoreClusterStatus cluster, StoreBackupSchedule schedule, List<StoreBackup> backups) {
    String source = "the newest backup of " + name(schedule);
    StoreBackupScheduleStatus.Point last = lastBackup(cluster, schedule);
    if (last == null) {
      return new RestorePoint(source, null, null, true, List.of(noBackup(cluster, schedule)));
    }
    if (Stream.ofNullable(schedule.getStatus().conditions())
        .flatMap(List::stream)
        .anyMatch(each -> Reason.FORKED.text().equals(each.getReason()))) {
      return new RestorePoint(
          source,
          null,
          null,
          false,
          List.of(
              "The destination has other backups too. If no client has written to this cluster, you get those. Otherwise the restore changes nothing, and names the timelines for --from-cluster-id."));
    }
    return backups.stream()
        .filter(backup -> backup.getSpec().destination().equals(schedule.getSpec().destination()))
        .map(SavedStatus::of)
        .filter(saved -> saved.phase() == RunPhase.SUCCEEDED)
        .filter(saved -> Objects.equals(saved.timeline(), last.timeline()))
        .map(saved -> new RestorePoint(source, saved.revision(), saved.time(), true, List.of()))
        .reduce(
            new RestorePoint(source, last.revision(), last.time(), true, List.of()),
            (newest, each) -> isBefore(newest.revision(), each.revision()) ? each : newest);
  }

  /// A point in the schedule's backups of this cluster.
  static RestorePoint ofSchedule(
      StoreClusterStatus cluster, StoreBackupSchedule schedule, BootstrapSpec.At at) {
    String name = name(schedule);
    StoreBackupScheduleStatus status = schedule.getStatus();
    StoreBackupScheduleStatus.Point newest = lastBackup(cluster, schedule);
    var warnings = new ArrayList<String>();
    if (newest == null) {
      warnings.add(noBackup(cluster, schedule));
    } else {
      requireInRange(cluster, name, status, at);
    }
    if (newest != null && !cluster.hasQuorum()) {
      warnings.add(
          "Without a quorum the latest writes cannot be saved first, so the backups end with revision %d of %s."
              .formatted(newest.revision(), newest.time()));
    }
    if (newest != null
        && at.time() != null
        && !ConditionList.holds(status.conditions(), ConditionType.CONTINUOUS)) {
      warnings.add(
          "You may lose more. %s lacks deltas for some or all of its time, and there you get the last full backup before your time."
              .formatted(name));
    } else if (newest != null && isBefore(at.time(), deltasKeptSince(schedule, newest))) {
      warnings.add(
          "You may lose more. %s keeps its weekly and monthly backups without deltas, and there you get the last full backup before your time."
              .formatted(name));
    }
    return new RestorePoint("the backups of " + name, at.revision(), at.time(), true, warnings);
  }

  /// From when on retention has surely kept the deltas; null if it keeps no backup without them.
  /// The first and the last of the daily backups may each cover only a moment of their day.
  private static @Nullable Instant deltasKeptSince(
      StoreBackupSchedule schedule, StoreBackupScheduleStatus.Point newest) {
    StoreBackupScheduleSpec.AgeClasses keep =
        Defaults.apply(schedule.getSpec(), StoreBackupScheduleSpec.class).retention().keep();
    if (keep == null || (keep.weekly() == null && keep.monthly() == null)) {
      return null;
    }
    long days = keep.daily() == null ? 0 : Math.max(0, keep.daily() - 2);
    return newest.time() == null ? null : newest.time().minus(Duration.ofDays(days));
  }

  private static String name(StoreBackupSchedule schedule) {
    return "StoreBackupSchedule " + PluginClient.name(schedule);
  }

  private static StoreBackupScheduleStatus.@Nullable Point lastBackup(
      StoreClusterStatus cluster, StoreBackupSchedule schedule) {
    StoreBackupScheduleStatus status = schedule.getStatus();
    return status != null && Objects.equals(status.clusterID(), cluster.clusterID())
        ? status.lastBackup()
        : null;
  }

  private static String noBackup(StoreClusterStatus cluster, StoreBackupSchedule schedule) {
    return "%s reports no backup of this cluster yet, so the restore may fail. The old members then go on.%s"
        .formatted(name(schedule), formerCluster(cluster));
  }

  private static void requireInRange(
      StoreClusterStatus cluster,
      String schedule,
      StoreBackupScheduleStatus status,
      BootstrapSpec.At at) {
    if (isBefore(at.time(), status.oldestTime())
        || isBefore(at.revision(), status.oldestRevision())) {
      throw new PluginException(
          "%s is out of range: the oldest backup of %s has revision %d of %s.%s"
              .formatted(
                  at.time() == null ? "revision " + at.revision() : at.time(),
                  schedule,
                  status.oldestRevision(),
                  status.oldestTime(),
                  formerCluster(cluster)));
    }
  }

  private static <T extends Comparable<T>> boolean isBefore(@Nullable T asked, @Nullable T oldest) {
    return asked != null && oldest != null && asked.compareTo(oldest) < 0;
  }

  /// An ancestor is a cluster ID, or a timeline that begins with one.
  private static String formerCluster(StoreClusterStatus cluster) {
    return Optional.ofNullable(cluster.restoredFrom())
        .flatMap(data -> data.lineage().findFirst())
        .map(ancestor ->
            " For a point before the last restore or recovery, add --from-cluster-id %s. If your --time is before that cluster too, the restore changes nothing, and names the right one."
                .formatted(ancestor.replaceFirst("[-/].*", "")))
        .orElse("");
  }

  /// A point in the backups of a former cluster, or of another timeline. No status describes them.
  static RestorePoint ofOtherHistory(
      StoreBackupSchedule schedule, String clusterId, BootstrapSpec.@Nullable At at) {
    return new RestorePoint(
        "the %s of cluster %s in the destination of StoreBackupSchedule %s"
            .formatted(
                at == null ? "newest backup" : "backups", clusterId, PluginClient.name(schedule)),
        at == null ? null : at.revision(),
        at == null ? null : at.time(),
        false,
        List.of(
            "Only the restore's Job can tell whether those backups exist and reach that point. If they do not, the old members go on."));
  }

  static RestorePoint ofBackup(StoreClusterStatus cluster, StoreBackup backup) {
    String name = "StoreBackup " + PluginClient.name(backup);
    StoreBackupStatus status = SavedStatus.of(backup);
    if (status.phase() != RunPhase.SUCCEEDED) {
      throw new PluginException(name + " has not succeeded; wait for it, or choose another");
    }
    boolean isOwn = Objects.equals(status.clusterID(), cluster.clusterID());
    return new RestorePoint(
        isOwn ? name : "%s, which is of cluster %s".formatted(name, status.clusterID()),
        status.revision(),
        status.time(),
        isOwn,
        List.of());
  }

  static RestorePoint ofClaim(HasMetadata claim) {
    String name = PluginClient.name(claim);
    String newest = claim.getMetadata().getLabels().getOrDefault(Labels.SURVIVOR, "");
    return new RestorePoint(
        "the kept volume " + name,
        null,
        null,
        false,
        newest.isEmpty() || newest.equals(name)
            ? List.of()
            : List.of(
                "%s may lack the last writes of its cluster. The volume with the latest data is %s."
                    .formatted(name, newest)));
  }
}
