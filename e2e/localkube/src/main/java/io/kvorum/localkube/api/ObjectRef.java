package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.store.ObjectKey;

/// Identifies an object, or one of its subresources.
///
/// @param subresource such as `status`, or ""
public record ObjectRef(ResourceType type, String namespace, String name, String subresource) {

  /// A pseudo-subresource for the object including its status. Only this server writes it.
  public static final String WHOLE = "*";

  /// Refers to an existing object as a whole.
  public static ObjectRef of(ResourceType type, ObjectNode object) {
    return new ObjectRef(
        type,
        Json.text(object, "metadata", "namespace"),
        Json.text(object, "metadata", "name"),
        "");
  }

  /// Throws a conflict if the client expects another value of a metadata field. An empty `expected`
  /// skips the check.
  void checkPrecondition(String field, String expected, String actual) {
    if (!expected.isEmpty() && !expected.equals(actual)) {
      throw ApiException.conflict(
          type,
          name,
          "Precondition failed: %1$s in precondition: %2$s, %1$s in object meta: %3$s"
              .formatted(field, expected, actual));
    }
  }

  ObjectKey key() {
    return new ObjectKey(type.storage(), type.namespaced() ? namespace : "", name);
  }
}
