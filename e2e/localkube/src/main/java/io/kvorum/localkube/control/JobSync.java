package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/// One pass over one unfinished Job: first [#count], then [#advance].
///
/// A Job ends in two steps. FailureTarget or SuccessCriteriaMet fixes the outcome. Failed or
/// Complete follows when none of its Pods runs any more.
final class JobSync {

  private static final String FAILING = "FailureTarget";
  private static final String SUCCEEDING = "SuccessCriteriaMet";
  private static final String UNCOUNTED = "uncountedTerminatedPods";

  private final ControllerClient objects;
  private final ComponentEvents events;
  private final ObjectNode stored;
  private final List<ObjectNode> pods;
  private final Instant now;

  /// A copy of the Job, whose status this pass changes.
  private final ObjectNode job;

  private final ObjectNode status;
  private final List<ObjectNode> active = new ArrayList<>();
  private int terminating;
  private int created;

  JobSync(ControllerClient objects, ObjectNode job, List<ObjectNode> pods, Instant now) {
    this.objects = objects;
    this.events = new ComponentEvents(objects.api(), "job-controller");
    this.stored = job;
    this.pods = pods;
    this.now = now;
    this.job = job.deepCopy();
    this.status = Json.with(this.job, "status");
    for (ObjectNode pod : pods) {
      if (PodJson.isOver(pod)) {
        continue;
      }
      if (ControllerClient.ending(pod)) {
        terminating++;
      } else {
        active.add(pod);
      }
    }
  }

  /// Counts the Pods that have ended, and returns the new back-off.
  ///
  /// The status notes a Pod before its finalizer goes, and counts it afterwards. So a crash neither
  /// loses a Pod nor counts it twice.
  JobBackoff count(JobBackoff before) {
    JobBackoff backoff = before;
    List<ObjectNode> ended =
        pods.stream().filter(pod -> JobController.isTracked(pod) && hasEnded(pod)).toList();
    for (ObjectNode pod : ended) {
      if (Json.text(pod, "status", "phase").equals("Succeeded")) {
        note("succeeded", pod);
        backoff = JobBackoff.NONE;
      } else {
        noteFailure(pod);
        backoff = backoff.afterFailure(now);
      }
    }
    if (!ended.isEmpty()) {
      objects.status(JobController.JOBS, stored, status.deepCopy());
      ended.forEach(this::release);
    }
    for (String counter : List.of("succeeded", "failed")) {
      setCounter(counter, counter(counter) + Json.items(status, UNCOUNTED, counter).size());
    }
    status.putObject(UNCOUNTED);
    return backoff;
  }

  private boolean hasEnded(ObjectNode pod) {
    return PodJson.isOver(pod) || (ControllerClient.ending(pod) && !waitsForTerminatingPods());
  }

  private boolean waitsForTerminatingPods() {
    return Json.text(job, "spec", "podReplacementPolicy").equals("Failed");
  }

  private void noteFailure(ObjectNode pod) {
    PodFailure failure = PodFailure.of(job, pod);
    if (!failure.action().equals("Ignore")) {
      note("failed", pod);
    }
    if (failure.action().equals("FailJob") && !isDecided()) {
      ControllerClient.condition(status, FAILING, true, "PodFailurePolicy", failure.message());
    }
  }

  private void note(String counter, ObjectNode pod) {
    if (!Json.texts(status, UNCOUNTED, counter).contains(ControllerClient.uid(pod))) {
      Json.withArray(Json.with(status, UNCOUNTED), counter).add(ControllerClient.uid(pod));
    }
  }

  /// Starts or stops Pods, and saves the status. Returns the time until the next step is due.
  Duration advance(JobBackoff backoff) {
    Duration next = Controller.NO_HURRY;
    if (!isDecided()) {
      followSuspension();
      maybeDecide();
    }
    if (isDecided()) {
      List.copyOf(active).forEach(this::delete);
      if (terminating == 0) {
        finish();
      }
    } else {
      next = Controller.shorter(scale(backoff), untilDeadline());
    }
    setCounter("active", (long) active.size() + created);
    status.put("ready", active.stream().filter(pod -> Json.condition(pod, "Ready")).count());
    status.put("terminating", terminating);
    objects.status(JobController.JOBS, stored, status);
    return next;
  }

  private boolean isDecided() {
    return Json.condition(job, FAILING) || Json.condition(job, SUCCEEDING);
  }

  private boolean isSuspended() {
    return Json.flag(job, "spec", "suspend");
  }

  /// The deadline counts anew when a Job is resumed.
  private void followSuspension() {
    boolean changed = isSuspended() != Json.condition(job, "Suspended");
    if (changed) {
      String change = isSuspended() ? "Suspended" : "Resumed";
      String message = "Job " + Json.lower(change);
      ControllerClient.condition(status, "Suspended", isSuspended(), "Job" + change, message);
      events.record(job, "Normal", change, message);
    }
    if (!isSuspended() && (changed || !status.has("startTime"))) {
      status.put("startTime", timestamp());
    }
  }

  private void maybeDecide() {
    long succeeded = counter("succeeded");
    if (exceedsBackoffLimit()) {
      ControllerClient.condition(
          status,
          FAILING,
          true,
          "BackoffLimitExceeded",
          "Job has reached the specified backoff limit");
    } else if (!untilDeadline().isPositive()) {
      ControllerClient.condition(
          status,
          FAILING,
          true,
          "DeadlineExceeded",
          "Job was active longer than specified deadline");
    } else if (active.isEmpty() && succeeded >= Json.number(job, 1, "spec", "completions")) {
      ControllerClient.condition(
          status,
          SUCCEEDING,
          true,
          "CompletionsReached",
          "Reached expected number of succeeded pods");
    }
  }

  /// With `restartPolicy: OnFailure` the restarts of containers count too.
  private boolean exceedsBackoffLimit() {
    long limit = Json.number(job, 0, "spec", "backoffLimit");
    long restarts =
        active.stream()
            .flatMap(pod -> PodJson.containerStatuses(pod).stream())
            .mapToLong(container -> Json.number(container, 0, "restartCount"))
            .sum();
    return counter("failed") > limit || restarts >= Math.max(1, limit);
  }

  private Duration untilDeadline() {
    long seconds = Json.number(job, -1, "spec", "activeDeadlineSeconds");
    if (seconds < 0 || isSuspended()) {
      return Controller.NO_HURRY;
    }
    Instant start = Instant.parse(Json.text(status, "startTime"));
    return Duration.ofSeconds(seconds).minus(Duration.between(start, now));
  }

  private void finish() {
    boolean failed = Json.condition(job, FAILING);
    JsonNode target =
        Json.items(status, "conditions").stream()
            .filter(each -> Json.text(each, "type").equals(failed ? FAILING : SUCCEEDING))
            .findFirst()
            .orElseThrow();
    String reason = Json.text(target, "reason");
    String message = Json.text(target, "message");
    ControllerClient.condition(status, failed ? "Failed" : "Complete", true, reason, message);
    if (failed) {
      events.record(job, "Warning", reason, message);
    } else {
      status.put("completionTime", timestamp());
      events.record(job, "Normal", "Completed", "Job completed");
    }
  }

  /// Creates the missing Pods and deletes the surplus, which does not count as failed.
  private Duration scale(JobBackoff backoff) {
    long wanted = wantedPods();
    for (ObjectNode pod : active.stream().skip(wanted).toList()) {
      release(pod);
      delete(pod);
    }
    long missing = wanted - active.size() - (waitsForTerminatingPods() ? terminating : 0);
    if (missing > 0 && now.isBefore(backoff.end())) {
      return Duration.between(now, backoff.end());
    }
    try {
      while (created < missing) {
        createPod();
        created++;
      }
      return Controller.NO_HURRY;
    } catch (ApiException e) {
      events.record(job, "Warning", "FailedCreate", "Error creating: " + e.getMessage());
      return Controller.AFTER_REFUSAL;
    }
  }

  /// A Job without `completions` starts no more Pods once one has succeeded.
  private long wantedPods() {
    long parallelism = isSuspended() ? 0 : Json.number(job, 1, "spec", "parallelism");
    if (Json.has(job, "spec", "completions")) {
      return Math.clamp(
          Json.number(job, 0, "spec", "completions") - counter("succeeded"), 0L, parallelism);
    }
    return counter("succeeded") > 0 ? Math.min(parallelism, active.size()) : parallelism;
  }

  private void createPod() {
    ObjectNode pod = ControllerClient.podOf(job);
    Json.with(pod, "metadata").putArray("finalizers").add(JobController.TRACKING);
    String namespace = ControllerClient.namespace(job);
    String account = Json.text(pod, "spec", "serviceAccountName");
    if (!account.isEmpty() && objects.get("serviceaccounts", namespace, account).isEmpty()) {
      throw ApiException.forbidden(
          objects.api().type("pods"),
          Json.text(pod, "metadata", "generateName"),
          "error looking up service account %1$s/%2$s: serviceaccount \"%2$s\" not found"
              .formatted(namespace, account));
    }
    objects.create("pods", pod);
    events.record(job, "Normal", "SuccessfulCreate", "Created pod: " + ControllerClient.name(pod));
  }

  private void delete(ObjectNode pod) {
    objects.delete(objects.api().type("pods"), pod, DeleteOptions.Propagation.BACKGROUND);
    events.record(job, "Normal", "SuccessfulDelete", "Deleted pod: " + ControllerClient.name(pod));
    active.remove(pod);
    terminating++;
  }

  private void release(ObjectNode pod) {
    objects.removeFinalizer(objects.api().type("pods"), pod, JobController.TRACKING);
  }

  private long counter(String name) {
    return Json.number(status, 0, name);
  }

  /// Kubernetes leaves out a counter that is zero.
  private void setCounter(String name, long value) {
    if (value == 0) {
      status.remove(name);
    } else {
      status.put(name, value);
    }
  }

  private String timestamp() {
    return now.truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
