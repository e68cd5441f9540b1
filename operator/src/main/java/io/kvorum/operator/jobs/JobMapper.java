package io.kvorum.operator.jobs;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.ContainerStateWaiting;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobCondition;
import io.kvorum.crds.Reason;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodTemplate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/// Converts a Job and its Pods to a [JobState].
///
/// The container's end counts before the Job's, because an injected sidecar may keep the Pod
/// running.
final class JobMapper {

  /// In a restore for upstream etcd, `ctl` is an init container and this one ends the work.
  static final String ETCD_CONTAINER = "etcd";

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Set<String> STARTING = Set.of("ContainerCreating", "PodInitializing");

  private static final Set<String> NO_IMAGE =
      Set.of("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull");

  /// A deletion that is this late waits for a node that does not answer.
  private static final Duration DELETION_LIMIT = Duration.ofMinutes(2);

  private JobMapper() {}

  /// Whether an object should have been gone long ago.
  static boolean lingers(HasMetadata object, Instant now) {
    String due = object.getMetadata().getDeletionTimestamp();
    return due != null && now.isAfter(Instant.parse(due).plus(DELETION_LIMIT));
  }

  static boolean hasDefaultClaim(Job job) {
    return job.getMetadata().getLabels().containsKey(Labels.DEFAULT_CLAIM);
  }

  /// The scheduler's condition, if it has not found a node for the Pod.
  static Optional<PodCondition> unscheduled(Pod pod) {
    return status(pod).getConditions().stream()
        .filter(each -> "PodScheduled".equals(each.getType()) && "False".equals(each.getStatus()))
        .findFirst();
  }

  /// Finds the state. `warning` gives the newest Warning about an object.
  static JobState state(
      Job job, List<Pod> pods, Instant now, Function<HasMetadata, Optional<String>> warning) {
    List<Pod> newestFirst =
        pods.stream()
            .sorted(
                Comparator.comparing((Pod pod) -> pod.getMetadata().getCreationTimestamp())
                    .reversed())
            .toList();
    Optional<JobState> reported =
        newestFirst.stream().flatMap(pod -> report(pod).stream()).findFirst();
    if (reported.isPresent()) {
      return reported.get();
    }
    String name = job.getMetadata().getName();
    if (condition(job, "Complete").isPresent()) {
      return new JobState.Failed(
          Reason.JOB_FAILED, "the Pod of Job " + name + " was deleted before its result was read");
    }
    // Kubernetes sets Failed only when all Pods have ended, which one on a lost node never does.
    Optional<JobCondition> failed =
        condition(job, "Failed").or(() -> condition(job, "FailureTarget"));
    if (failed.isPresent()) {
      return failure(job, failed.get(), newestFirst);
    }
    return newestFirst.stream()
        .filter(pod -> end(pod).isEmpty() && !"Failed".equals(status(pod).getPhase()))
        .findFirst()
        .map(pod -> lingers(pod, now) ? lost(pod) : unfinished(job, pod, warning))
        .orElseGet(() -> waiting(name, warning.apply(job)));
  }

  /// What the command itself said; empty if it has not ended, or was killed.
  private static Optional<JobState> report(Pod pod) {
    if (container(pod, ETCD_CONTAINER).isPresent()
        && end(pod).filter(end -> end.getExitCode() != 0).isPresent()
        && container(pod, PodTemplate.CONTAINER)
            .map(ContainerState::getTerminated)
            .filter(end -> end.getExitCode() == 0)
            .isPresent()) {
      return end(pod)
          .map(end ->
              new JobState.Failed(Reason.JOB_FAILED, "etcd cannot restore: " + end.getMessage()));
    }
    return end(pod)
        .filter(end -> end.getExitCode() == 0 || end.getExitCode() == CtlJob.REPORTED_FAILURE)
        .flatMap(_ -> container(pod, PodTemplate.CONTAINER))
        .map(ctl -> report(pod.getMetadata(), ctl.getTerminated()));
  }

  private static JobState report(ObjectMeta pod, ContainerStateTerminated end) {
    JsonNode result = parse(Objects.requireNonNullElse(end.getMessage(), ""));
    JsonNode error = result.path("error");
    if (end.getExitCode() == 0 && result.isObject() && error.isMissingNode()) {
      return new JobState.Succeeded(result);
    }
    if (error.hasNonNull("reason")) {
      return new JobState.Failed(
          Reason.of(error.path("reason").asText()).orElse(Reason.JOB_FAILED),
          error.path("message").asText());
    }
    return new JobState.Failed(
        Reason.JOB_FAILED,
        ("ctl ended with exit code %d and no result; see kubectl logs %s -n %s."
                + " If job.image or the cluster's image.digest names an image that is older than"
                + " the operator, update it")
            .formatted(end.getExitCode(), pod.getName(), pod.getNamespace()));
  }

  private static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (JsonProcessingException _) {
      return MissingNode.getInstance();
    }
  }

  private static JobState failure(Job job, JobCondition failed, List<Pod> newestFirst) {
    String name = job.getMetadata().getName();
    String describe =
        "see kubectl describe job %s -n %s".formatted(name, job.getMetadata().getNamespace());
    if ("DeadlineExceeded".equals(failed.getReason())) {
      return new JobState.Failed(
          Reason.TIMED_OUT,
          "Job %s did not finish in %d seconds; %s; if it needs more time, raise job.activeDeadlineSeconds"
              .formatted(name, job.getSpec().getActiveDeadlineSeconds(), describe));
    }
    Optional<Pod> last = newestFirst.stream().findFirst();
    Optional<ContainerStateTerminated> end = last.flatMap(JobMapper::end);
    if (end.filter(each -> "OOMKilled".equals(each.getReason())).isPresent()) {
      return new JobState.Failed(
          Reason.OUT_OF_MEMORY, "Job " + name + " ran out of memory; raise it in job.resources");
    }
    String why =
        last.map(pod -> status(pod).getMessage())
            .or(() -> end.map(ContainerStateTerminated::getMessage))
            .or(() -> end.map(each -> "exit code " + each.getExitCode()))
            .orElseGet(failed::getMessage);
    // Only the kubelet's words tell which resource an eviction was about.
    if (String.valueOf(why).matches("(?s).*ephemeral(-| local )storage.*")) {
      return new JobState.Failed(
          Reason.DISK_FULL,
          "Job %s was evicted; a job.workVolume keeps its files off the node: %s"
              .formatted(name, why));
    }
    return new JobState.Failed(
        Reason.JOB_FAILED, "Job %s failed: %s; %s".formatted(name, why, describe));
  }

  /// A Job with a `podFailurePolicy` does not replace a Pod that is still terminating.
  private static JobState lost(Pod pod) {
    return new JobState.Failed(
        Reason.POD_LOST,
        "Pod %s was deleted but does not end; check its node"
            .formatted(pod.getMetadata().getName()));
  }

  private static JobState unfinished(
      Job job, Pod pod, Function<HasMetadata, Optional<String>> warning) {
    if (container(pod).map(ContainerState::getRunning).isPresent()) {
      return new JobState.Running(pod.getMetadata().getName());
    }
    String name = job.getMetadata().getName();
    Optional<PodCondition> unscheduled = unscheduled(pod);
    if (unscheduled.isEmpty()) {
      return waiting(
          name,
          container(pod)
              .map(ContainerState::getWaiting)
              .filter(each -> each.getReason() != null && !STARTING.contains(each.getReason()))
              .map(each -> obstacle(job.getMetadata(), each))
              .or(() -> warning.apply(pod)));
    }
    String why = warning.apply(pod).orElse(unscheduled.get().getMessage());
    String hint =
        hasDefaultClaim(job)
            ? "; if its work volume is the cause, set another in job.workVolume"
            : "";
    return new JobState.Waiting(
        Reason.UNSCHEDULABLE, "Job %s waits for a node: %s%s".formatted(name, why, hint), true);
  }

  /// After the operator's upgrade, a private registry may lack the [JobImage]. No edit reaches a
  /// Job that exists, so that one must be created again.
  private static String obstacle(ObjectMeta job, ContainerStateWaiting container) {
    String why = Objects.requireNonNullElse(container.getMessage(), container.getReason());
    return NO_IMAGE.contains(container.getReason())
        ? ("%s; push that image, or else set the cluster's image.pullSecrets or job.image,"
                + " and then run kubectl delete job %s -n %s")
            .formatted(why, job.getName(), job.getNamespace())
        : why;
  }

  private static JobState waiting(String job, Optional<String> obstacle) {
    return obstacle
        .map(why ->
            new JobState.Waiting(
                Reason.JOB_CANNOT_START, "Job " + job + " cannot start: " + why, true))
        .orElseGet(
            () -> new JobState.Waiting(Reason.STARTING, "Job " + job + " is starting", false));
  }

  private static Optional<JobCondition> condition(Job job, String type) {
    return Stream.ofNullable(job.getStatus())
        .flatMap(status -> status.getConditions().stream())
        .filter(each -> type.equals(each.getType()) && "True".equals(each.getStatus()))
        .findFirst();
  }

  private static Optional<ContainerStateTerminated> end(Pod pod) {
    return container(pod).map(ContainerState::getTerminated);
  }

  /// The container that the Job has come to.
  private static Optional<ContainerState> container(Pod pod) {
    Optional<ContainerState> ctl = container(pod, PodTemplate.CONTAINER);
    boolean hasSucceeded =
        ctl.map(ContainerState::getTerminated).filter(end -> end.getExitCode() == 0).isPresent();
    return hasSucceeded ? container(pod, ETCD_CONTAINER).or(() -> ctl) : ctl;
  }

  private static Optional<ContainerState> container(Pod pod, String name) {
    return Stream.concat(
            status(pod).getContainerStatuses().stream(),
            status(pod).getInitContainerStatuses().stream())
        .filter(each -> name.equals(each.getName()))
        .findFirst()
        .map(ContainerStatus::getState);
  }

  private static PodStatus status(Pod pod) {
    return Objects.requireNonNullElseGet(pod.getStatus(), PodStatus::new);
  }
}
