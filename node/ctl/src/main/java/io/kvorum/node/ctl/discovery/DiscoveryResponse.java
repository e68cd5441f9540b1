package io.kvorum.node.ctl.discovery;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/// A response of the discovery service: plain text, or JSON in the format of API v2.
///
/// @param index the value of the header `X-Etcd-Index`, or 0 for none
record DiscoveryResponse(int status, String type, String text, long index) {

  private static final String JSON = "application/json";
  private static final int KEY_NOT_FOUND = 100;
  private static final int TOO_MANY_PEERS = 103;
  private static final int KEY_EXISTS = 105;
  private static final int BAD_FORM = 210;

  byte[] body() {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  static DiscoveryResponse text(int status, String text) {
    return new DiscoveryResponse(status, "text/plain; charset=utf-8", text, 0);
  }

  /// An error without an API v2 code. Clients retry on a 5xx status.
  static DiscoveryResponse message(int status, String message) {
    var json = new JsonObject();
    json.addProperty("message", message);
    return new DiscoveryResponse(status, JSON, json + "\n", 0);
  }

  static DiscoveryResponse notFound(String key, long index) {
    return error(404, KEY_NOT_FOUND, "Key not found", key, index);
  }

  static DiscoveryResponse exists(String key, long index) {
    return error(412, KEY_EXISTS, "Key already exists", key, index);
  }

  static DiscoveryResponse tooMany(String key, long index) {
    return error(400, TOO_MANY_PEERS, "Reached the max number of peers in the cluster", key, index);
  }

  static DiscoveryResponse badForm(String cause) {
    return error(400, BAD_FORM, "Invalid POST form", cause, 0);
  }

  private static DiscoveryResponse error(
      int status, int code, String message, String cause, long index) {
    var json = new JsonObject();
    json.addProperty("errorCode", code);
    json.addProperty("message", message);
    json.addProperty("cause", cause);
    json.addProperty("index", index);
    return new DiscoveryResponse(status, JSON, json + "\n", index);
  }

  /// An API v2 event or read result.
  static DiscoveryResponse event(
      int status, String action, JsonObject node, Optional<JsonObject> previous, long index) {
    var json = new JsonObject();
    json.addProperty("action", action);
    json.add("node", node);
    previous.ifPresent(before -> json.add("prevNode", before));
    return new DiscoveryResponse(status, JSON, json + "\n", index);
  }

  /// The empty response to a long poll that timed out.
  static DiscoveryResponse nothing(long index) {
    return new DiscoveryResponse(200, JSON, "", index);
  }

  static JsonObject node(String key, KeyValue pair) {
    return node(
        key, pair.getValue().toStringUtf8(), pair.getModRevision(), pair.getCreateRevision());
  }

  static JsonObject node(String key, String value, long modified, long created) {
    var node = new JsonObject();
    node.addProperty("key", key);
    node.addProperty("value", value);
    return indexed(node, modified, created);
  }

  /// The directory of a token.
  static JsonObject directory(String key, List<JsonObject> children, KeyValue size) {
    var node = new JsonObject();
    node.addProperty("key", key);
    node.addProperty("dir", true);
    if (!children.isEmpty()) {
      var nodes = new JsonArray();
      children.forEach(nodes::add);
      node.add("nodes", nodes);
    }
    return indexed(node, size.getCreateRevision(), size.getCreateRevision());
  }

  /// A deleted key.
  static JsonObject gone(String key, KeyValue before, long index) {
    var node = new JsonObject();
    node.addProperty("key", key);
    return indexed(node, index, before.getCreateRevision());
  }

  private static JsonObject indexed(JsonObject node, long modified, long created) {
    node.addProperty("modifiedIndex", modified);
    node.addProperty("createdIndex", created);
    return node;
  }
}
