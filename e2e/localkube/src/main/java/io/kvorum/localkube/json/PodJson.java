package io.kvorum.localkube.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.stream.Stream;

/// What the API server, the controllers and the kubelet all read from a Pod.
public final class PodJson {

  private PodJson() {}

  /// Whether the Pod has succeeded or failed. Its containers never run again.
  public static boolean isOver(JsonNode pod) {
    String phase = Json.text(pod, "status", "phase");
    return phase.equals("Succeeded") || phase.equals("Failed");
  }

  /// The name of the claim behind one of the Pod's volumes, or "" if the volume has none.
  public static String claimName(JsonNode pod, JsonNode volume) {
    return Json.has(volume, "ephemeral")
        ? Json.text(pod, "metadata", "name") + "-" + Json.text(volume, "name")
        : Json.text(volume, "persistentVolumeClaim", "claimName");
  }

  /// The Pod's volumes that this claim is behind.
  public static List<JsonNode> volumesOf(JsonNode pod, JsonNode claim) {
    if (!Json.text(pod, "metadata", "namespace")
        .equals(Json.text(claim, "metadata", "namespace"))) {
      return List.of();
    }
    return Json.items(pod, "spec", "volumes").stream()
        .filter(volume -> claimName(pod, volume).equals(Json.text(claim, "metadata", "name")))
        .toList();
  }

  public static boolean uses(JsonNode pod, JsonNode claim) {
    return !volumesOf(pod, claim).isEmpty();
  }

  /// The statuses of the Pod's containers, and then of its init containers.
  public static List<JsonNode> containerStatuses(JsonNode pod) {
    return Stream.of("containerStatuses", "initContainerStatuses")
        .flatMap(list -> Json.items(pod, "status", list).stream())
        .toList();
  }
}
