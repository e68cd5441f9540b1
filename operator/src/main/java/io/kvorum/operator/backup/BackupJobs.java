package io.kvorum.operator.backup;

import io.kvorum.crds.BackupDestination;
import io.kvorum.crds.BackupType;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupScheduleSpec;
import io.kvorum.crds.StoreBackupSpec;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.objects.ClusterSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Builds the Jobs that make, verify and delete the backups of one cluster.
final class BackupJobs {

  private final ClusterSettings settings;
  private final BackupSource source;

  BackupJobs(ClusterSettings settings, BackupSource source) {
    this.settings = settings;
    this.source = source;
  }

  ClusterSettings settings() {
    return settings;
  }

  /// The Job of a StoreBackup. With its UID as the ID, a second Job finds the first one's backup.
  CtlJob backup(StoreBackup backup, Optional<ScheduleSettings> schedule) {
    StoreBackupSpec spec = backup.getSpec();
    BackupType type = spec.type();
    CtlJob job =
        job(spec, type == BackupType.VERIFIED ? List.of("backup", "verify") : List.of("backup"));
    job.connect(source.members(), source.clusterId());
    job.flag("id", backup.getMetadata().getUid());
    job.flag("work-dir", CtlJob.WORK_DIR);
    job.flag("writer", settings.uid());
    addAncestors(job);
    job.flag("delta", type == BackupType.DELTA ? true : null);
    // Only a schedule comes back for the history that is held.
    job.flag(
        "hold-bytes",
        schedule
            .filter(each -> each.wantsDeltas() && source.hasDeltas())
            .map(ScheduleSettings::heldBytes)
            .orElse(0L));
    schedule.ifPresent(each -> {
      job.flag("owner", each.owner());
      // The timeline is this cluster's, and only one of its schedules runs there.
      job.flag("adopt", true);
      job.flag("drill", each.spec().purpose() == StoreBackupScheduleSpec.Purpose.DRILL);
      each.retention().forEach(job::flag);
      StoreBackupScheduleSpec.Supersede supersede = each.spec().supersede();
      if (supersede != null) {
        job.flag("supersede", String.join(",", supersede.timelines()));
        job.flag("supersede-by", supersede.by());
      }
    });
    return job;
  }

  CtlJob delete(StoreBackup backup) {
    CtlJob job = job(backup.getSpec(), List.of("backup", "delete"));
    job.flag("cluster-id", SavedStatus.of(backup).timeline());
    job.flag("name", SavedStatus.of(backup).backupName());
    // A copy of the object, as in a drill, has the same status but another UID.
    job.flag("id", backup.getMetadata().getUid());
    return job;
  }

  CtlJob deleteAll(ScheduleSettings schedule, String timeline) {
    CtlJob job = job(schedule.run(BackupType.FULL), List.of("backup", "delete"));
    job.flag("cluster-id", timeline);
    job.flag("all", true);
    job.flag("owner", schedule.owner());
    return job;
  }

  CtlJob release(ScheduleSettings schedule) {
    CtlJob job = job(schedule.run(BackupType.FULL), List.of("backup", "release"));
    job.connect(source.members(), source.clusterId());
    return job;
  }

  /// Ends the hold for a place that the cluster has left, and records there where it is saved now.
  CtlJob leave(BackupPlaces.Place place, ScheduleSettings schedule) {
    var job =
        new CtlJob(
            settings, place.job(), List.of("backup", "release", CtlJob.uri(place.destination())));
    job.reach(place.destination());
    job.connect(source.members(), source.clusterId());
    job.flag("continued-at", schedule.location());
    job.flag("writer", settings.uid());
    if (schedule.spec().purpose() != StoreBackupScheduleSpec.Purpose.DRILL) {
      addAncestors(job);
    }
    return job;
  }

  private void addAncestors(CtlJob job) {
    Optional.ofNullable(source.restoredFrom())
        .map(RestoredData::ancestors)
        .ifPresent(ancestors -> job.flag("ancestors", String.join(",", ancestors)));
  }

  private CtlJob job(StoreBackupSpec spec, List<String> words) {
    BackupDestination destination = spec.destination();
    var command = new ArrayList<>(words);
    command.add(CtlJob.uri(destination));
    var job = new CtlJob(settings, spec.job(), command);
    job.reach(destination);
    return job;
  }
}
