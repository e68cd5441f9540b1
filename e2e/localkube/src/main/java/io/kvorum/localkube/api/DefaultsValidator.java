package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.cel.CelRules;
import io.kvorum.localkube.schema.FieldError;
import io.kvorum.localkube.schema.Pruning;
import io.kvorum.localkube.schema.Schema;
import io.kvorum.localkube.schema.SchemaReader;
import io.kvorum.localkube.schema.Validation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Validates the default values in a CRD. As in Kubernetes, each default is checked against the
/// schema and CEL rules of its field, without applying nested defaults.
final class DefaultsValidator {

  private final Optional<CelRules> rules;
  private final List<FieldError> errors = new ArrayList<>();

  private DefaultsValidator(Optional<CelRules> rules) {
    this.rules = rules;
  }

  /// `rules`, if present, must have been compiled from `source`.
  static List<FieldError> check(ObjectNode source, Optional<CelRules> rules, String path) {
    var defaults = new DefaultsValidator(rules);
    defaults.visit(
        rules.map(CelRules::schema).orElseGet(() -> SchemaReader.readResource(source)), path);
    return defaults.errors;
  }

  private void visit(Schema schema, String path) {
    if (schema.defaultValue() != null) {
      errors.addAll(mistakes(schema.defaultValue(), schema, path + ".default"));
    }
    schema.properties().forEach((name, field) -> visit(field, path + ".properties[" + name + "]"));
    if (schema.items() != null) {
      visit(schema.items(), path + ".items");
    }
  }

  private List<FieldError> mistakes(JsonNode value, Schema schema, String path) {
    if (!Pruning.prune(value.deepCopy(), schema).isEmpty()) {
      return List.of(FieldError.invalid(path, value, "must not have unknown fields"));
    }
    List<FieldError> wrong = Validation.check(value, schema, path);
    return wrong.isEmpty()
        ? rules.map(each -> broken(each, value, schema, path)).orElse(List.of())
        : wrong;
  }

  /// A default must pass the rules both on create and on an update that keeps it.
  private static List<FieldError> broken(
      CelRules rules, JsonNode value, Schema schema, String path) {
    List<FieldError> kept = rules.check(value, value, schema, path);
    return kept.isEmpty() ? rules.check(value, null, schema, path) : kept;
  }
}
