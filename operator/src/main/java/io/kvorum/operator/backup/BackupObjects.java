package io.kvorum.operator.backup;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.act.EventRecorder;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.pods.ApiRejection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What StoreBackups and schedules have in common: their order, their finalizer, and the Jobs that
/// clean up after them.
final class BackupObjects {

  static final Comparator<HasMetadata> OLDEST_FIRST =
      Comparator.comparing((HasMetadata each) -> each.getMetadata().getCreationTimestamp())
          .thenComparing(each -> each.getMetadata().getName());

  /// The polling interval while a Job is under way.
  static final Duration JOB_POLL_INTERVAL = Duration.ofSeconds(2);

  /// Only an object with `onDelete: Delete` has it.
  static final String FINALIZER = "kvorum.io/backups";

  /// How long a deleted object waits for its last run, and then for the Job that deletes its data.
  private static final Duration CLEAN_UP_LIMIT = Duration.ofMinutes(10);

  private static final Logger LOG = LoggerFactory.getLogger(BackupObjects.class);

  private final KubernetesClient client;
  private final EventRecorder events;

  BackupObjects(KubernetesClient client, EventRecorder events) {
    this.client = client;
    this.events = events;
  }

  /// Adds or removes the finalizer, with optimistic locking.
  ///
  /// @return the object as it is afterwards
  <T extends HasMetadata> T setFinalizer(T object, boolean wanted) {
    if (object.hasFinalizer(FINALIZER) == wanted) {
      return object;
    }
    var finalizers = new ArrayList<>(object.getFinalizers());
    if (!finalizers.remove(FINALIZER)) {
      finalizers.add(FINALIZER);
    }
    var operations =
        List.of(
            Map.of(
                "op",
                "replace",
                "path",
                "/metadata/resourceVersion",
                "value",
                object.getMetadata().getResourceVersion()),
            Map.of("op", "add", "path", "/metadata/finalizers", "value", finalizers));
    T patched =
        client
            .resource(object)
            .patch(PatchContext.of(PatchType.JSON), Serialization.asJson(operations));
    return Objects.requireNonNullElse(patched, object);
  }

  static boolean isOverdue(HasMetadata deleted, Instant now) {
    Instant since = Instant.parse(deleted.getMetadata().getDeletionTimestamp());
    return Duration.between(since, now).abs().compareTo(CLEAN_UP_LIMIT) > 0;
  }

  /// Runs the Job that deletes an object's data. It gives up rather than keep the object: a
  /// namespace that is being deleted accepts no Job.
  ///
  /// @return whether the object may go
  boolean deleteData(HasMetadata deleted, CtlJob command, Instant now) {
    String name = CtlJob.name(deleted, "delete");
    var jobs = new Jobs(client, deleted);
    JobState state = jobs.state(name, now);
    // The Job's own deadline bounds the wait, so it also runs after the operator was down.
    String failure =
        switch (state) {
          case JobState.Absent _ -> startAlone(deleted, name, command);
          case JobState.Failed failed -> failed.message();
          case JobState.Waiting waiting when waiting.stuck() && isOverdue(deleted, now) ->
              waiting.message();
          case JobState.Waiting _, JobState.Running _, JobState.Succeeded _ -> "";
        };
    if (!failure.isEmpty()) {
      // A Job that ran later could delete the backups of a new schedule with the same name.
      jobs.delete(name);
      String message = "the backups may be left; remove them with ctl backup delete: " + failure;
      LOG.warn(
          "{}/{}: {}",
          deleted.getMetadata().getNamespace(),
          deleted.getMetadata().getName(),
          message);
      events.record(deleted, true, "DataKept", message);
    }
    return state instanceof JobState.Succeeded || !failure.isEmpty();
  }

  /// Creates a Job that outlives the object that it is for, and ends by itself.
  ///
  /// @return why it was refused; empty if it was not
  String startAlone(HasMetadata deleted, String name, CtlJob command) {
    Job job = command.build(deleted, name);
    job.getMetadata().setOwnerReferences(List.of());
    job.getSpec().setActiveDeadlineSeconds(CLEAN_UP_LIMIT.toSeconds());
    job.getSpec().setTtlSecondsAfterFinished(Math.toIntExact(CLEAN_UP_LIMIT.toSeconds()));
    return command.refusal().isEmpty() ? create(deleted, job) : command.refusal();
  }

  /// Creates a Job.
  ///
  /// @return why Kubernetes refused it; empty if it did not
  String create(HasMetadata owner, Job job) {
    try {
      new Jobs(client, owner).create(job);
      return "";
    } catch (KubernetesClientException e) {
      return ApiRejection.messageOf(e).orElseThrow(() -> e);
    }
  }
}
