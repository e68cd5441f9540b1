package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiClient;
import io.kvorum.localkube.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// The entries of ConfigMaps and Secrets.
final class ConfigEntries {

  private ConfigEntries() {}

  /// The entries of a ConfigMap or Secret in the Pod's namespace.
  ///
  /// @param resource `configMaps` or `secrets`, in any case
  static Map<String, byte[]> all(
      ContainerCommand.Place place, String resource, String name, boolean optional) {
    String namespace = Json.namespace(place.pod());
    Optional<ObjectNode> object =
        place.cluster().client().get(ApiClient.path(Json.lower(resource), namespace, name));
    if (object.isEmpty()) {
      if (optional) {
        return Map.of();
      }
      throw new ContainerCommand.Missing(
          Json.lower(resource).replaceAll("s$", "") + " \"" + name + "\" not found");
    }
    var entries = new TreeMap<String, byte[]>();
    boolean secret = Json.lower(resource).equals("secrets");
    for (Map.Entry<String, JsonNode> each : Json.fields(object.get(), "data")) {
      entries.put(each.getKey(), secret ? decoded(each.getValue()) : plain(each.getValue()));
    }
    for (Map.Entry<String, JsonNode> each : Json.fields(object.get(), "binaryData")) {
      entries.put(each.getKey(), decoded(each.getValue()));
    }
    return Collections.unmodifiableMap(entries);
  }

  static String text(byte[] value) {
    return new String(value, StandardCharsets.UTF_8);
  }

  private static byte[] plain(JsonNode value) {
    return value.asText().getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] decoded(JsonNode value) {
    return Base64.getDecoder().decode(value.asText());
  }
}
