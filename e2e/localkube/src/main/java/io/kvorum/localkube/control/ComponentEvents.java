package io.kvorum.localkube.control;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.ApiException;
import io.kvorum.localkube.api.ObjectRef;
import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.api.WriteOptions;
import io.kvorum.localkube.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/// Records the Events of the kubelet or of one controller.
final class ComponentEvents {

  private final ResourceApi api;
  private final String component;
  private final WriteOptions options;

  ComponentEvents(ResourceApi api, String component) {
    this.api = api;
    this.component = component;
    this.options = WriteOptions.of(component);
  }

  /// Identical events are merged into one Event with a count.
  void record(ObjectNode about, String type, String reason, String message) {
    String namespace =
        ControllerClient.namespace(about).isEmpty() ? "default" : ControllerClient.namespace(about);
    String name =
        ControllerClient.name(about)
            + "."
            + hash(ControllerClient.uid(about) + type + reason + message);
    var target = new ObjectRef(api.type("events"), namespace, name, "");
    try {
      if (api.find(target).isPresent()) {
        api.rewrite(target, ComponentEvents::again, options);
      } else {
        api.create(target.type(), namespace, event(about, name, type, reason, message), options);
      }
    } catch (ApiException e) {
      // Events are best effort. The namespace may be gone, or the Event may already exist.
    }
  }

  private static String hash(String text) {
    var crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    return Long.toHexString(crc.getValue());
  }

  private static ObjectNode again(ObjectNode event) {
    event.put("count", Json.number(event, 1, "count") + 1);
    event.put("lastTimestamp", ControllerClient.now());
    return event;
  }

  private ObjectNode event(
      ObjectNode about, String name, String type, String reason, String message) {
    ObjectNode event = Json.object();
    event.put("apiVersion", "v1").put("kind", "Event");
    event.putObject("metadata").put("name", name);
    ObjectNode object = event.putObject("involvedObject");
    object.put("apiVersion", Json.text(about, "apiVersion"));
    object.put("kind", Json.text(about, "kind"));
    object.put("name", ControllerClient.name(about));
    if (!ControllerClient.namespace(about).isEmpty()) {
      object.put("namespace", ControllerClient.namespace(about));
    }
    object.put("uid", ControllerClient.uid(about));
    object.put("resourceVersion", Json.text(about, "metadata", "resourceVersion"));
    event.put("type", type).put("reason", reason).put("message", message);
    event.putObject("source").put("component", component);
    event.put("reportingComponent", component);
    event
        .put("firstTimestamp", ControllerClient.now())
        .put("lastTimestamp", ControllerClient.now());
    event.put("count", 1);
    return event;
  }
}
