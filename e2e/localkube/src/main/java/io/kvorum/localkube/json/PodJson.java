package io.kvorum.localkube.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.Optional;
import java.util.stream.Stream;

/// Facts that are read from a Pod.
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
        ? Json.name(pod) + "-" + Json.text(volume, "name")
        : Json.text(volume, "persistentVolumeClaim", "claimName");
  }

  public static boolean uses(JsonNode pod, JsonNode claim) {
    return Json.namespace(pod).equals(Json.namespace(claim))
        && Json.items(pod, "spec", "volumes").stream()
            .anyMatch(volume -> claimName(pod, volume).equals(Json.name(claim)));
  }

  /// Whether the Pod is one of a Service's endpoints.
  public static boolean serves(JsonNode pod, JsonNode service) {
    boolean ready = Json.condition(pod, "Ready") && !Json.has(pod, "metadata", "deletionTimestamp");
    return (ready || Json.flag(service, "spec", "publishNotReadyAddresses"))
        && Json.namespace(pod).equals(Json.namespace(service))
        && Json.has(service, "spec", "selector")
        && Json.fields(service, "spec", "selector").stream()
            .allMatch(label ->
                label.getValue().equals(Json.at(pod, "metadata", "labels", label.getKey())));
  }

  /// The number of a port that is given by its number, or by its name in this container.
  public static Optional<Integer> port(JsonNode container, String port) {
    if (port.matches("\\d+")) {
      return Optional.of(Integer.valueOf(port));
    }
    return Json.items(container, "ports").stream()
        .filter(each -> Json.text(each, "name").equals(port))
        .map(each -> each.path("containerPort").asInt())
        .findFirst();
  }

  /// The status of a container or an init container; a missing node if it has none yet.
  public static JsonNode containerStatus(JsonNode pod, String container) {
    return Stream.of("containerStatuses", "initContainerStatuses")
        .flatMap(list -> Json.items(pod, "status", list).stream())
        .filter(status -> Json.text(status, "name").equals(container))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }
}
