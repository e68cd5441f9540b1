package io.kvorum.localkube.api;

import java.util.function.Consumer;

/// The options of a create, update or patch request.
///
/// @param manager the field manager
/// @param dryRun validate and respond, but store nothing
/// @param unknownFields how to treat fields that are not in the schema
/// @param warnings receives the warnings for the client
public record WriteOptions(
    String manager, boolean dryRun, UnknownFields unknownFields, Consumer<String> warnings) {

  /// `fieldValidation` of a request.
  public enum UnknownFields {
    IGNORE,
    WARN,
    STRICT
  }

  /// The options of a controller in this process.
  public static WriteOptions of(String manager) {
    return new WriteOptions(manager, false, UnknownFields.STRICT, _ -> {});
  }
}
