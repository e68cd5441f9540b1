package io.kvorum.node.ctl.v2;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A key or directory of API v2. `nodes` is null if the response lists no children.
record V2ResponseNode(
    String key,
    boolean dir,
    String value,
    @Nullable List<V2ResponseNode> nodes,
    long createdIndex,
    long modifiedIndex,
    String expiration,
    long ttl) {

  V2ResponseNode {
    nodes = nodes == null ? null : List.copyOf(nodes);
  }

  static V2ResponseNode of(JsonNode json) {
    List<V2ResponseNode> nodes =
        json.hasNonNull("nodes")
            ? JsonTrees.objects(json, "nodes").stream().map(V2ResponseNode::of).toList()
            : null;
    return new V2ResponseNode(
        text(json, "key"),
        json.has("dir") && JsonTrees.bool(json, "dir"),
        text(json, "value"),
        nodes,
        number(json, "createdIndex"),
        number(json, "modifiedIndex"),
        text(json, "expiration"),
        number(json, "ttl"));
  }

  private static String text(JsonNode json, String name) {
    return json.has(name) ? JsonTrees.text(json, name) : "";
  }

  private static long number(JsonNode json, String name) {
    return json.has(name) ? JsonTrees.number(json, name) : 0;
  }

  List<V2ResponseNode> children() {
    return nodes == null ? List.of() : nodes;
  }

  /// Writes the node as etcd's Go client does, which differs slightly from the server's format.
  void write(JsonGenerator json) throws IOException {
    json.writeStartObject();
    json.writeStringField("key", key);
    if (dir) {
      json.writeBooleanField("dir", true);
    }
    json.writeStringField("value", value);
    json.writeFieldName("nodes");
    if (nodes == null) {
      json.writeNull();
    } else {
      json.writeStartArray();
      for (V2ResponseNode node : nodes) {
        node.write(json);
      }
      json.writeEndArray();
    }
    json.writeNumberField("createdIndex", createdIndex);
    json.writeNumberField("modifiedIndex", modifiedIndex);
    if (!expiration.isEmpty()) {
      json.writeStringField("expiration", expiration);
    }
    if (ttl != 0) {
      json.writeNumberField("ttl", ttl);
    }
    json.writeEndObject();
  }
}
