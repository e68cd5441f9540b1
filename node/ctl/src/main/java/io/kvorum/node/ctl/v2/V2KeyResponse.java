package io.kvorum.node.ctl.v2;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.node.cli.format.GoJson;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The response to a key request: the action, the node before and after, and the store's index.
record V2KeyResponse(
    String action, V2ResponseNode node, @Nullable V2ResponseNode previous, long index) {

  static V2KeyResponse of(JsonNode json, long index) {
    return new V2KeyResponse(
        JsonTrees.text(json, "action"),
        V2ResponseNode.of(JsonTrees.object(json, "node")),
        json.has("prevNode") ? V2ResponseNode.of(JsonTrees.object(json, "prevNode")) : null,
        index);
  }

  /// Prints it as `simple`, `extended` or `json`.
  void print(String format, ConsoleOutput output) throws ConsoleOutput.Closed {
    switch (format) {
      case "extended" -> printExtended(output);
      case "json" -> GoJson.print(output, this::write);
      default ->
          output.line(
              action.equals("delete") ? "PrevNode.Value: " + previousValue() : node.value());
    }
  }

  private String previousValue() {
    return previous == null ? "" : previous.value();
  }

  private void printExtended(ConsoleOutput output) throws ConsoleOutput.Closed {
    output.line("Key: " + node.key());
    output.line("Created-Index: " + node.createdIndex());
    output.line("Modified-Index: " + node.modifiedIndex());
    if (previous != null) {
      output.line("PrevNode.Value: " + previous.value());
    }
    output.line("TTL: " + node.ttl());
    output.line("Index: " + index);
    if (!action.equals("delete")) {
      output.line("");
      output.line(node.value());
    }
  }

  private void write(JsonGenerator json) throws IOException {
    json.writeStartObject();
    json.writeStringField("action", action);
    json.writeFieldName("node");
    node.write(json);
    json.writeFieldName("prevNode");
    if (previous == null) {
      json.writeNull();
    } else {
      previous.write(json);
    }
    json.writeEndObject();
  }
}
