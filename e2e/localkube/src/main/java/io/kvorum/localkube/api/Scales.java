package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.util.List;

/// Implements the `scale` subresource for built-in and custom resources.
final class Scales {

  private Scales() {}

  /// The Scale object of an object.
  static ObjectNode of(ObjectNode object, ResourceType type) {
    ObjectNode scale = Json.object();
    scale.put("kind", "Scale");
    scale.put("apiVersion", "autoscaling/v1");
    ObjectNode metadata = scale.putObject("metadata");
    for (String field :
        List.of("name", "namespace", "uid", "resourceVersion", "creationTimestamp")) {
      JsonNode value = object.path("metadata").get(field);
      if (value != null) {
        metadata.set(field, value);
      }
    }
    scale.putObject("spec").put("replicas", number(object, path(type, "specReplicasPath")));
    ObjectNode status = scale.putObject("status");
    status.put("replicas", number(object, path(type, "statusReplicasPath")));
    String selector = selector(object, type);
    if (!selector.isEmpty()) {
      status.put("selector", selector);
    }
    return scale;
  }

  /// Copies the replica count from a Scale into the object, in place.
  static void set(ObjectNode object, ObjectNode scale, ResourceType type) {
    long replicas = Json.number(scale, 0, "spec", "replicas");
    String[] path = path(type, "specReplicasPath");
    ObjectNode parent =
        Json.with(object, List.of(path).subList(0, path.length - 1).toArray(String[]::new));
    parent.put(path[path.length - 1], replicas);
  }

  private static long number(ObjectNode object, String[] path) {
    return Json.number(object, 0, path);
  }

  private static String[] path(ResourceType type, String which) {
    if (type.custom() == null) {
      return which.startsWith("spec")
          ? new String[] {"spec", "replicas"}
          : new String[] {"status", "replicas"};
    }
    return Json.text(type.custom().scale(), which).replaceFirst("^\\.", "").split("\\.");
  }

  private static String selector(ObjectNode object, ResourceType type) {
    if (type.custom() == null) {
      return Selector.format(object.path("spec").path("selector"));
    }
    String path = Json.text(type.custom().scale(), "labelSelectorPath").replaceFirst("^\\.", "");
    return path.isEmpty() ? "" : Json.text(object, path.split("\\."));
  }
}
