package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import java.util.Map;

/// Converts between an object's stored version and the version that a client requests.
///
/// Versions differ only in their apiVersion. Events are the exception: some fields have two names.
final class Conversion {

  /// Maps the field names of events.k8s.io to the stored field names.
  private static final Map<String, String> EVENT_FIELDS =
      Map.of(
          "note", "message",
          "regarding", "involvedObject",
          "reportingController", "reportingComponent",
          "deprecatedSource", "source",
          "deprecatedFirstTimestamp", "firstTimestamp",
          "deprecatedLastTimestamp", "lastTimestamp",
          "deprecatedCount", "count");

  private Conversion() {}

  /// Converts a stored object to the requested version. Returns the same instance if they match.
  static ObjectNode show(ObjectNode stored, ResourceType type) {
    if (Json.text(stored, "apiVersion").equals(type.apiVersion())) {
      return stored;
    }
    ObjectNode shown = stored.deepCopy();
    shown.put("apiVersion", type.apiVersion());
    if (isEvent(type)) {
      EVENT_FIELDS.forEach((outside, kept) -> rename(shown, kept, outside));
    }
    return shown;
  }

  /// Converts an object to its stored version, in place.
  static ObjectNode keep(ObjectNode object, ResourceType type, String storedVersion) {
    if (isEvent(type)) {
      EVENT_FIELDS.forEach((outside, kept) -> rename(object, outside, kept));
    }
    object.put("apiVersion", storedVersion);
    return object;
  }

  static boolean isEvent(ResourceType type) {
    return type.group().equals("events.k8s.io");
  }

  private static void rename(ObjectNode object, String from, String to) {
    JsonNode value = object.remove(from);
    if (value != null) {
      object.set(to, value);
    }
  }
}
