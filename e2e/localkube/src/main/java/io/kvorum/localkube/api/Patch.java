package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/// The body of a patch request, by patch type.
public sealed interface Patch {

  record JsonOperations(JsonNode body) implements Patch {}

  record Merge(ObjectNode body) implements Patch {}

  record Strategic(ObjectNode body) implements Patch {}

  /// A server-side apply. Creates the object if it does not exist.
  record Apply(ObjectNode body, boolean force) implements Patch {}
}
