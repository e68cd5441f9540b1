package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.schema.FieldError;
import java.util.List;

/// The defaulting and validation of one kind, beyond its schema. The `prepare` methods change the
/// object in place, before validation.
interface KindRules {

  /// A kind without rules of its own.
  KindRules NONE = new KindRules() {};

  /// Sets defaults on both create and update.
  default void prepare(ObjectNode object) {}

  default void prepareCreate(ObjectNode object) {
    prepare(object);
  }

  default void prepareUpdate(ObjectNode object, ObjectNode before) {
    prepare(object);
  }

  /// Validates an object.
  default List<FieldError> check(ObjectNode object) {
    return List.of();
  }

  /// Validates a change, in addition to `check`.
  default List<FieldError> checkUpdate(ObjectNode object, ObjectNode before) {
    return List.of();
  }
}
