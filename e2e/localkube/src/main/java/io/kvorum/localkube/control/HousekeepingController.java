package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.DeleteOptions;
import io.kvorum.localkube.api.Disruptions;
import io.kvorum.localkube.json.Json;
import java.time.Duration;
import java.time.Instant;

/// Updates the status of PodDisruptionBudgets, removes volume protection finalizers, marks claims
/// as Lost, and expires old events.
final class HousekeepingController implements Controller {

  /// Kubernetes keeps events for an hour, too.
  private static final Duration EVENT_TTL = Duration.ofHours(1);

  private static final Duration BETWEEN_EXPIRIES = Duration.ofMinutes(1);

  private static final String BUDGETS = "poddisruptionbudgets.policy";
  private static final String VOLUME_PROTECTION = "kubernetes.io/pv-protection";

  private final ControllerClient objects;
  private Instant nextExpiry = Instant.MIN;

  HousekeepingController(ControllerClient objects) {
    this.objects = objects;
  }

  @Override
  public Duration reconcile() {
    objects.all(BUDGETS).forEach(this::report);
    objects.all("persistentvolumes").forEach(this::release);
    objects.all("persistentvolumeclaims").forEach(this::reportLoss);
    if (Instant.now().isAfter(nextExpiry)) {
      nextExpiry = Instant.now().plus(BETWEEN_EXPIRIES);
      objects.all("events").forEach(this::expire);
    }
    return NO_HURRY;
  }

  private void report(ObjectNode budget) {
    Disruptions.Budget now = new Disruptions(objects.api()).budget(budget);
    ObjectNode status =
        budget.get("status") instanceof ObjectNode known ? known.deepCopy() : Json.object();
    status.put("currentHealthy", now.healthy());
    status.put("desiredHealthy", now.desired());
    status.put("disruptionsAllowed", now.allowed());
    status.put("expectedPods", now.expected());
    status.put("observedGeneration", Json.number(budget, 0, "metadata", "generation"));
    boolean allowed = now.allowed() > 0;
    ControllerClient.condition(
        status, "DisruptionAllowed", allowed, allowed ? "SufficientPods" : "InsufficientPods", "");
    objects.status(BUDGETS, budget, status);
  }

  /// Lets a terminating volume be removed once no claim is bound to it.
  private void release(ObjectNode volume) {
    boolean held =
        objects
            .get(
                "persistentvolumeclaims",
                Json.text(volume, "spec", "claimRef", "namespace"),
                Json.text(volume, "spec", "claimRef", "name"))
            .filter(claim ->
                ControllerClient.uid(claim).equals(Json.text(volume, "spec", "claimRef", "uid")))
            .isPresent();
    if (ControllerClient.ending(volume) && !held) {
      objects.removeFinalizer(objects.api().type("persistentvolumes"), volume, VOLUME_PROTECTION);
    }
  }

  private void reportLoss(ObjectNode claim) {
    String volume = Json.text(claim, "spec", "volumeName");
    boolean lost =
        !volume.isEmpty()
            && Json.text(claim, "status", "phase").equals("Bound")
            && objects.get("persistentvolumes", "", volume).isEmpty();
    if (lost) {
      objects.change(
          "persistentvolumeclaims",
          claim,
          now -> {
            Json.with(now, "status").put("phase", "Lost");
            return now;
          });
    }
  }

  private void expire(ObjectNode event) {
    String seen = Json.text(event, "lastTimestamp");
    String at = seen.isEmpty() ? Json.text(event, "metadata", "creationTimestamp") : seen;
    if (Duration.between(Instant.parse(at), Instant.now()).compareTo(EVENT_TTL) > 0) {
      objects.delete(
          objects.api().type("events"), event, DeleteOptions.now(ControllerClient.uid(event)));
    }
  }
}
