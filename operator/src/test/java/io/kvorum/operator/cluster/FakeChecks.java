package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.operator.cluster.FakeKubernetes.Volume;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The Jobs of a [ClusterSimulation] that only read: they look for clients' writes on a volume, or
/// for backups that are newer than the store.
final class FakeChecks {

  private static final Duration JOB_TIME = Duration.ofSeconds(3);

  private record Job(String uid, Step.CreateCheck step, Instant end, RestoreJobState state) {}

  private final ClusterSimulation world;
  private final Map<String, Job> jobs = new TreeMap<>();

  /// The volumes that hold a write of a client.
  final Set<Volume> written = new HashSet<>();

  /// Whether the archive has data that the store lacks.
  Predicate<Step.CompareWithBackups> findsNewerBackup = _ -> false;

  boolean nextJobFails;

  FakeChecks(ClusterSimulation world) {
    this.world = world;
  }

  void create(Step.CreateCheck step) {
    String uid = world.kubernetes.newUid();
    jobs.putIfAbsent(
        step.member().isEmpty() ? world.desired.naming().cluster() : step.member(),
        new Job(uid, step, world.now.plus(JOB_TIME), new RestoreJobState.Active(uid, null, "")));
  }

  void delete(String name) {
    jobs.remove(name);
  }

  void loseJobs() {
    jobs.clear();
  }

  boolean hasJobs() {
    return !jobs.isEmpty();
  }

  RestoreJobState state(String name) {
    Job job = jobs.get(name);
    return job == null ? new RestoreJobState.Absent() : job.state();
  }

  void tick() {
    jobs.replaceAll((_, job) ->
        job.state() instanceof RestoreJobState.Active && !world.now.isBefore(job.end())
            ? new Job(job.uid(), job.step(), job.end(), run(job))
            : job);
  }

  private RestoreJobState run(Job job) {
    if (nextJobFails) {
      nextJobFails = false;
      return new RestoreJobState.Failed(job.uid(), Reason.JOB_FAILED, "its Pod was evicted");
    }
    return switch (job.step()) {
      case Step.CheckUnwritten check ->
          read(job, check.volume(), world.kubernetes.volumes.get(check.volume()));
      case Step.CompareWithBackups check ->
          findsNewerBackup.test(check)
              ? new RestoreJobState.Failed(job.uid(), Reason.OUT_OF_RANGE, "a backup is newer")
              : passed(job, "the archive");
    };
  }

  private RestoreJobState read(Job job, String member, @Nullable Volume volume) {
    if (volume == null || volume.identity == null) {
      return new RestoreJobState.Failed(job.uid(), Reason.JOB_FAILED, "the volume has no data");
    }
    assertThat(world.runs(member)).as("a member runs beside %s", job.step()).isFalse();
    return written.contains(volume)
        ? new RestoreJobState.Failed(job.uid(), Reason.DATA_DIR_NOT_EMPTY, "it holds a write")
        : passed(job, member);
  }

  private static RestoreJobState passed(Job job, String subject) {
    return new RestoreJobState.Succeeded(
        job.uid(),
        new RestoredData(subject, 1, null, "c1", "0ms", null, null),
        new RestoreJobState.Room("", "", false, Instant.EPOCH));
  }
}
