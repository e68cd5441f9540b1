package io.kvorum.node.discovery;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.net.json.JsonTrees;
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
    ObjectNode json = JsonTrees.newObject();
    json.put("message", message);
    return new DiscoveryResponse(status, JSON, JsonTrees.write(json) + "\n", 0);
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
    ObjectNode json = JsonTrees.newObject();
    json.put("errorCode", code);
    json.put("message", message);
    json.put("cause", cause);
    json.put("index", index);
    return new DiscoveryResponse(status, JSON, JsonTrees.write(json) + "\n", index);
  }

  /// An API v2 event or read result.
  static DiscoveryResponse event(
      int status, String action, ObjectNode node, Optional<ObjectNode> previous, long index) {
    ObjectNode json = JsonTrees.newObject();
    json.put("action", action);
    json.set("node", node);
    previous.ifPresent(before -> json.set("prevNode", before));
    return new DiscoveryResponse(status, JSON, JsonTrees.write(json) + "\n", index);
  }

  /// The empty response to a long poll that timed out.
  static DiscoveryResponse nothing(long index) {
    return new DiscoveryResponse(200, JSON, "", index);
  }

  static ObjectNode node(String key, KeyValue pair) {
    return node(
        key, pair.getValue().toStringUtf8(), pair.getModRevision(), pair.getCreateRevision());
  }

  static ObjectNode node(String key, String value, long modified, long created) {
    ObjectNode node = JsonTrees.newObject();
    node.put("key", key);
    node.put("value", value);
    return indexed(node, modified, created);
  }

  /// The directory of a token.
  static ObjectNode directory(String key, List<ObjectNode> children, KeyValue size) {
    ObjectNode node = JsonTrees.newObject();
    node.put("key", key);
    node.put("dir", true);
    if (!children.isEmpty()) {
      node.putArray("nodes").addAll(children);
    }
    return indexed(node, size.getCreateRevision(), size.getCreateRevision());
  }

  /// A deleted key.
  static ObjectNode gone(String key, KeyValue before, long index) {
    ObjectNode node = JsonTrees.newObject();
    node.put("key", key);
    return indexed(node, index, before.getCreateRevision());
  }

  private static ObjectNode indexed(ObjectNode node, long modified, long created) {
    node.put("modifiedIndex", modified);
    node.put("createdIndex", created);
    return node;
  }
}
