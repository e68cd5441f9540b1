package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.json.Json;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Runs the Pods of Jobs, and deletes finished Jobs after their time to live.
final class JobController implements Controller {

  static final String JOBS = "jobs.batch";

  /// Keeps a Pod until its Job has counted it.
  static final String TRACKING = "batch.kubernetes.io/job-tracking";

  private static final String OWN_NAME = "kubernetes.io/job-controller";

  private final ControllerClient objects;
  private final InstantSource clock;

  /// By the Job's UID. A restart forgets them, which only shortens a wait.
  private final Map<String, JobBackoff> backoffs = new HashMap<>();

  JobController(ControllerClient objects, InstantSource clock) {
    this.objects = objects;
    this.clock = clock;
  }

  @Override
  public Duration reconcile() {
    List<ObjectNode> pods = objects.all("pods");
    var running = new ArrayList<ObjectNode>();
    Duration next = NO_HURRY;
    for (ObjectNode job : objects.all(JOBS)) {
      if (ControllerClient.ending(job)) {
        continue;
      }
      if (Json.condition(job, "Complete") || Json.condition(job, "Failed")) {
        next = Controller.shorter(next, expire(job));
      } else if (List.of("", OWN_NAME).contains(Json.text(job, "spec", "managedBy"))) {
        running.add(job);
        next = Controller.shorter(next, sync(job, pods));
      }
    }
    releaseOthers(running, pods);
    backoffs.keySet().retainAll(running.stream().map(ControllerClient::uid).toList());
    return next;
  }

  private Duration sync(ObjectNode job, List<ObjectNode> pods) {
    String uid = ControllerClient.uid(job);
    List<ObjectNode> own =
        pods.stream().filter(pod -> ControllerClient.isControlledBy(pod, job)).toList();
    var sync = new JobSync(objects, job, own, clock.instant());
    JobBackoff backoff = sync.count(backoffs.getOrDefault(uid, JobBackoff.NONE));
    backoffs.put(uid, backoff);
    return sync.advance(backoff);
  }

  /// Lets go of the Pods that no running Job will count.
  private void releaseOthers(List<ObjectNode> running, List<ObjectNode> pods) {
    for (ObjectNode pod : pods) {
      if (isTracked(pod)
          && running.stream().noneMatch(job -> ControllerClient.isControlledBy(pod, job))) {
        objects.removeFinalizer(objects.api().type("pods"), pod, TRACKING);
      }
    }
  }

  static boolean isTracked(ObjectNode pod) {
    return Json.texts(pod, "metadata", "finalizers").contains(TRACKING);
  }

  /// Deletes a finished Job with its Pods when its time to live is over. Returns the time left.
  private Duration expire(ObjectNode job) {
    long seconds = Json.number(job, -1, "spec", "ttlSecondsAfterFinished");
    if (seconds < 0) {
      return NO_HURRY;
    }
    Instant finished =
        Json.items(job, "status", "conditions").stream()
            .filter(each -> List.of("Complete", "Failed").contains(Json.text(each, "type")))
            .map(each -> Json.text(each, "lastTransitionTime"))
            .filter(time -> !time.isEmpty())
            .map(Instant::parse)
            .findFirst()
            .orElse(Instant.EPOCH);
    Duration left = Duration.between(clock.instant(), finished.plusSeconds(seconds));
    if (left.isPositive()) {
      return left;
    }
    objects.delete(objects.api().type(JOBS), job, DeleteOptions.Propagation.FOREGROUND);
    return NO_HURRY;
  }
}
