package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.time.Duration;

/// Creates the claim of each generic ephemeral volume. The Pod owns it, so it goes with the Pod.
final class EphemeralVolumeController implements Controller {

  private static final String CLAIMS = "persistentvolumeclaims";

  private final ControllerClient objects;
  private final ComponentEvents events;

  EphemeralVolumeController(ControllerClient objects) {
    this.objects = objects;
    this.events = new ComponentEvents(objects.api(), "ephemeral-volume");
  }

  @Override
  public Duration reconcile() {
    Duration next = NO_HURRY;
    for (ObjectNode pod : objects.all("pods")) {
      for (JsonNode volume : Json.items(pod, "spec", "volumes")) {
        if (Json.has(volume, "ephemeral") && !ControllerClient.ending(pod)) {
          next = Controller.shorter(next, maybeCreateClaim(pod, volume));
        }
      }
    }
    return next;
  }

  private Duration maybeCreateClaim(ObjectNode pod, JsonNode volume) {
    String name = PodJson.claimName(pod, volume);
    if (objects.get(CLAIMS, ControllerClient.namespace(pod), name).isPresent()) {
      return NO_HURRY;
    }
    ObjectNode claim =
        ControllerClient.fromTemplate(volume.path("ephemeral").path("volumeClaimTemplate"), pod);
    Json.with(claim, "metadata").put("name", name);
    try {
      objects.create(CLAIMS, claim);
      return NO_HURRY;
    } catch (ApiException e) {
      events.record(
          pod,
          "Warning",
          "FailedBinding",
          "ephemeral volume %s: create PVC %s: %s"
              .formatted(Json.text(volume, "name"), name, e.getMessage()));
      return AFTER_REFUSAL;
    }
  }
}
