package io.kvorum.node.server.http.v2;

import io.kvorum.node.core.json.JsonText;
import io.kvorum.node.core.kv.model.V2Event;
import io.kvorum.node.core.kv.model.V2Node;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Iterator;

/// Writes events and nodes as JSON: fields in etcd's order, empty ones omitted, and a trailing
/// newline.
final class V2EventJson {

  private static final long NANOS = 1_000_000_000;
  private static final DateTimeFormatter SECONDS =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss").withZone(ZoneOffset.UTC);

  private final StringBuilder text = new StringBuilder();

  private V2EventJson() {}

  static String event(V2Event event) {
    var json = new V2EventJson();
    json.text.append("{\"action\":").append(JsonText.quote(event.action().text()));
    json.text.append(",\"node\":");
    json.node(event.node());
    V2Node previous = event.previous();
    if (previous != null) {
      json.text.append(",\"prevNode\":");
      json.node(previous);
    }
    return json.text.append("}\n").toString();
  }

  /// Writes only the action of an event.
  static String action(V2Event event) {
    return "{\"action\":" + JsonText.quote(event.action().text()) + "}\n";
  }

  /// A node whose JSON object is not closed yet.
  ///
  /// @param start the offset of its first field
  private record Open(V2Node node, int start, Iterator<V2Node> rest) {}

  /// Writes a node and its descendants. It uses an explicit stack, because a tree may be thousands
  /// of levels deep.
  private void node(V2Node root) {
    var open = new ArrayDeque<Open>();
    open.push(begun(root));
    while (!open.isEmpty()) {
      Open lowest = open.element();
      if (lowest.rest().hasNext()) {
        boolean first = text.charAt(text.length() - 1) == '[';
        text.append(first ? "" : ",");
        open.push(begun(lowest.rest().next()));
      } else {
        end(open.pop());
      }
    }
  }

  private Open begun(V2Node node) {
    text.append('{');
    int start = text.length();
    if (!node.path().isEmpty()) {
      field(start, "key", JsonText.quote(node.path()));
    }
    String value = node.value();
    if (value != null) {
      field(start, "value", JsonText.quote(value));
    }
    if (node.directory()) {
      field(start, "dir", "true");
    }
    if (node.expiration() != 0) {
      field(start, "expiration", JsonText.quote(time(node.expiration())));
    }
    if (node.ttlSeconds() != 0) {
      field(start, "ttl", Long.toString(node.ttlSeconds()));
    }
    if (!node.children().isEmpty()) {
      field(start, "nodes", "[");
    }
    return new Open(node, start, node.children().iterator());
  }

  private void end(Open open) {
    V2Node node = open.node();
    if (!node.children().isEmpty()) {
      text.append(']');
    }
    if (node.modifiedIndex() != 0) {
      field(open.start(), "modifiedIndex", Long.toString(node.modifiedIndex()));
    }
    if (node.createdIndex() != 0) {
      field(open.start(), "createdIndex", Long.toString(node.createdIndex()));
    }
    text.append('}');
  }

  private void field(int start, String name, String value) {
    text.append(text.length() == start ? "" : ",").append('"').append(name).append("\":");
    text.append(value);
  }

  /// Formats a time in RFC 3339, without trailing zeros in the fraction.
  static String time(long nanos) {
    long fraction = Math.floorMod(nanos, NANOS);
    String seconds = SECONDS.format(Instant.ofEpochSecond(Math.floorDiv(nanos, NANOS)));
    if (fraction == 0) {
      return seconds + "Z";
    }
    return seconds + "." + "%09d".formatted(fraction).replaceAll("0+$", "") + "Z";
  }
}
