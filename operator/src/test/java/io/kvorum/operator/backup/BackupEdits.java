package io.kvorum.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.BackupType;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupSpec;
import io.kvorum.operator.Demo;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// What an edit of a schedule or a StoreBackup may do.
///
/// @param works whether a Job would succeed
public record BackupEdits(Predicate<CtlJob> works) {
  private static final ClusterSettings CLUSTER = Demo.settings("");
  private static final BackupJobs JOBS =
      new BackupJobs(
          CLUSTER, new BackupSource("a", List.of("demo-1"), true, null, null, ClusterRecord.NONE));

  /// Enough for a full backup, its verification and a delta.
  private static final Duration PHASE = Duration.ofMinutes(7);

  /// A wrong value is reported, and stops only the Jobs that it breaks. Backups go on afterwards.
  public void check(StoreBackupSchedule before, StoreBackupSchedule after, boolean wrong) {
    var sim = new ScheduleSimulation("schedule: '0 * * * *'");
    assertThat(run(sim, before)).isTrue();
    List<String> unedited = conditions(sim);
    long revision = sim.revision;

    boolean jobsWork = run(sim, after);
    assertThat(sim.condition(ConditionType.READY)).startsWith(wrong ? "False" : "True");
    if (wrong && jobsWork) {
      assertThat(saved(sim)).isGreaterThan(revision);
    }

    revision = sim.revision;
    assertThat(run(sim, before)).isTrue();
    assertThat(saved(sim)).isGreaterThan(revision);
    assertThat(conditions(sim)).isEqualTo(unedited);
  }

  /// The value reaches the Job. One that can be edited leaves the Job as it is.
  public void check(StoreBackup before, StoreBackup after, boolean wrong, boolean immutable) {
    CtlJob job = job(after.getSpec(), Optional.empty());
    assertThat(isOfCluster(after.getSpec()) && works.test(job)).isEqualTo(!wrong);
    if (!immutable) {
      assertThat(job.pod()).isEqualTo(job(before.getSpec(), Optional.empty()).pod());
    }
  }

  /// Returns whether its Jobs work.
  private boolean run(ScheduleSimulation sim, StoreBackupSchedule schedule) {
    ScheduleSettings settings = sim.edit(schedule);
    StoreBackupSpec run = settings.run(BackupType.FULL);
    sim.obstacle =
        isOfCluster(run) ? null : BackupSource.of(CLUSTER, null, ClusterRecord.NONE).obstacle();
    sim.failing.clear();
    if (!works.test(job(run, Optional.of(settings)))) {
      Stream.of(BackupType.values())
          .forEach(type -> sim.failing.put(type, Reason.JOB_CANNOT_START));
    }
    sim.run(PHASE, 120);
    return sim.obstacle == null && sim.failing.isEmpty();
  }

  private static boolean isOfCluster(StoreBackupSpec spec) {
    return spec.clusterRef().name().equals(CLUSTER.naming().cluster());
  }

  private static CtlJob job(StoreBackupSpec spec, Optional<ScheduleSettings> schedule) {
    var backup = new StoreBackup();
    backup.setSpec(Defaults.apply(spec, StoreBackupSpec.class));
    return JOBS.backup(backup, schedule);
  }

  private static long saved(ScheduleSimulation sim) {
    return Optional.ofNullable(sim.status().lastBackup()).map(last -> last.revision()).orElse(0L);
  }

  private static List<String> conditions(ScheduleSimulation sim) {
    return Objects.requireNonNull(sim.status().conditions()).stream()
        .map(each -> each.getType() + " " + each.getStatus() + " " + each.getReason())
        .toList();
  }
}
