package io.kvorum.node.ctl.v2;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.kvorum.node.ctl.console.ConsoleOutput;
import io.kvorum.node.ctl.format.GoJsonWriter;
import java.util.ArrayList;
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

  static V2ResponseNode of(JsonObject json) {
    List<V2ResponseNode> nodes = null;
    if (json.has("nodes") && json.get("nodes").isJsonArray()) {
      nodes = new ArrayList<>();
      for (JsonElement node : json.getAsJsonArray("nodes")) {
        nodes.add(of(node.getAsJsonObject()));
      }
    }
    return new V2ResponseNode(
        text(json, "key"),
        json.has("dir") && json.get("dir").getAsBoolean(),
        text(json, "value"),
        nodes,
        number(json, "createdIndex"),
        number(json, "modifiedIndex"),
        text(json, "expiration"),
        number(json, "ttl"));
  }

  private static String text(JsonObject json, String name) {
    return json.has(name) ? json.get(name).getAsString() : "";
  }

  private static long number(JsonObject json, String name) {
    return json.has(name) ? json.get(name).getAsLong() : 0;
  }

  List<V2ResponseNode> children() {
    return nodes == null ? List.of() : nodes;
  }

  /// Prints the node as etcd's Go client does, which differs slightly from the server's format.
  void print(GoJsonWriter json) throws ConsoleOutput.Closed {
    json.begin().name("key").text(key);
    if (dir) {
      json.name("dir").bool(true);
    }
    json.name("value").text(value).name("nodes");
    if (nodes == null) {
      json.nothing();
    } else {
      json.beginList();
      for (V2ResponseNode node : nodes) {
        json.item();
        node.print(json);
      }
      json.endList();
    }
    json.name("createdIndex").number(createdIndex).name("modifiedIndex").number(modifiedIndex);
    if (!expiration.isEmpty()) {
      json.name("expiration").text(expiration);
    }
    if (ttl != 0) {
      json.name("ttl").number(ttl);
    }
    json.end();
  }
}
