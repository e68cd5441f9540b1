package io.kvorum.node.cli.format;

import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;

/// A value of `--write-out`.
public sealed interface OutputFormat
    permits SimpleFormat, JsonFormat, FieldsFormat, TableFormat, ProtobufFormat {

  void print(Printout result) throws ClientFailure, ConsoleOutput.Closed;

  static OutputFormat of(String name, boolean hex, ConsoleOutput output) {
    return switch (name) {
      case "simple" -> new SimpleFormat(hex, output);
      case "json" -> new JsonFormat(hex, output);
      case "fields" -> new FieldsFormat(hex, output);
      case "table" -> new TableFormat(output);
      case "protobuf" -> new ProtobufFormat(output);
      default -> throw new IllegalStateException("checked before: " + name);
    };
  }

  /// Fails if the name is not a known format.
  static void check(String name) throws ClientFailure {
    switch (name) {
      case "simple", "json", "fields", "table", "protobuf" -> {}
      default -> throw ClientFailure.badFeature("unsupported output format");
    }
  }

  static ClientFailure unsupported(String name) {
    return ClientFailure.badFeature(name + " not supported as output format");
  }
}
