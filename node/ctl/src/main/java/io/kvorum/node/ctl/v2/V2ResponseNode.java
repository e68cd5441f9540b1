package io.kvorum.node.ctl.v2;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.cli.format.GoJsonWriter;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.net.json.JsonTrees;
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
