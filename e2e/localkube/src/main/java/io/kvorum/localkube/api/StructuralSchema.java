package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.schema.FieldError;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/// Checks that a CRD's schema is structural, which pruning, merging and defaulting require. Every
/// field has a type, no field is declared only inside `allOf`, `anyOf`, `oneOf` or `not`, and the
/// items of map and set lists can be identified.
final class StructuralSchema {

  private static final List<String> TYPES =
      List.of("array", "boolean", "integer", "number", "object", "string");

  private static final List<String> JUNCTORS = List.of("allOf", "anyOf", "oneOf");

  /// JSON Schema keywords that Kubernetes does not support.
  private static final List<String> UNSUPPORTED =
      List.of("$ref", "definitions", "dependencies", "patternProperties", "additionalItems", "id");

  /// The keywords that are forbidden inside a junctor (`allOf`, `anyOf`, `oneOf`, `not`), each with
  /// the word for its error message.
  private static final Map<String, String> DECLARATIONS =
      new TreeMap<>(
          Map.of(
              "type", "empty",
              "description", "empty",
              "title", "empty",
              "nullable", "false",
              "default", "undefined",
              "additionalProperties", "undefined"));

  /// The one junctor that may name types.
  private static final JsonNode INT_OR_STRING =
      Json.parse("[{\"type\": \"integer\"}, {\"type\": \"string\"}]");

  private final List<FieldError> errors = new ArrayList<>();

  private StructuralSchema() {}

  /// Validates the root schema of a resource.
  static List<FieldError> check(ObjectNode root, String path) {
    var check = new StructuralSchema();
    if (Json.flag(root, "nullable")) {
      check.errors.add(
          FieldError.forbidden(path + ".nullable", "nullable cannot be true at the root"));
    }
    JsonNode metadata = Json.at(root, "properties", "metadata");
    for (Map.Entry<String, JsonNode> field : Json.fields(metadata, "properties")) {
      if (!field.getKey().equals("name") && !field.getKey().equals("generateName")) {
        check.errors.add(
            FieldError.forbidden(
                path + ".properties[metadata]",
                "must not specify anything other than name and generateName, but metadata is"
                    + " implicitly specified"));
        break;
      }
    }
    check.visit(root, path);
    return check.errors;
  }

  private void visit(JsonNode schema, String path) {
    for (String word : UNSUPPORTED) {
      if (schema.has(word)) {
        errors.add(FieldError.forbidden(path + "." + word, word + " is not supported"));
      }
    }
    type(schema, path);
    limits(schema, path);
    list(schema, path);
    junctors(schema, path, Json.flag(schema, "x-kubernetes-int-or-string"));
    children(schema, path);
  }

  private void type(JsonNode schema, String path) {
    boolean open =
        Json.flag(schema, "x-kubernetes-preserve-unknown-fields")
            || Json.flag(schema, "x-kubernetes-int-or-string");
    String type = Json.text(schema, "type");
    if (type.isEmpty() && !open && !schema.has("$ref")) {
      errors.add(
          FieldError.required(path + ".type", "must not be empty for specified object fields"));
    }
    if (!type.isEmpty() && !TYPES.contains(type)) {
      errors.add(
          FieldError.unsupported(path + ".type", TextNode.valueOf(type), Json.strings(TYPES)));
    }
    if (type.equals("array") && !schema.has("items")) {
      errors.add(FieldError.required(path + ".items", "must be specified"));
    }
    if (schema.has("properties") && Json.at(schema, "additionalProperties") != null) {
      errors.add(
          FieldError.forbidden(
              path + ".additionalProperties",
              "additionalProperties and properties are mutual exclusive"));
    }
    JsonNode preserve = Json.at(schema, "x-kubernetes-preserve-unknown-fields");
    if (preserve != null && !preserve.asBoolean()) {
      errors.add(
          FieldError.invalid(
              path + ".x-kubernetes-preserve-unknown-fields",
              preserve,
              "must be true or undefined"));
    }
  }

  private void limits(JsonNode schema, String path) {
    if (Json.flag(schema, "uniqueItems")) {
      errors.add(
          FieldError.forbidden(
              path + ".uniqueItems",
              "uniqueItems cannot be set to true since the runtime complexity becomes quadratic"));
    }
    String pattern = Json.text(schema, "pattern");
    try {
      Pattern.compile(pattern);
    } catch (PatternSyntaxException e) {
      errors.add(
          FieldError.invalid(
              path + ".pattern",
              pattern,
              "must be a valid regular expression, but isn't: " + e.getDescription()));
    }
  }

  private void list(JsonNode schema, String path) {
    String kind = Json.text(schema, "x-kubernetes-list-type");
    if (!kind.isEmpty() && !Json.text(schema, "type").equals("array")) {
      errors.add(
          FieldError.invalid(
              path + ".type",
              Json.text(schema, "type"),
              "must be array if x-kubernetes-list-type is specified"));
    } else if (kind.equals("map")) {
      keys(schema, path);
    } else if (kind.equals("set")
        && Json.text(schema, "items", "type").equals("object")
        && !Json.text(schema, "items", "x-kubernetes-map-type").equals("atomic")) {
      errors.add(
          FieldError.invalid(
              path + ".items.x-kubernetes-map-type",
              schema.path("items").path("x-kubernetes-map-type"),
              "must be atomic as item of a list with x-kubernetes-list-type=set"));
    }
  }

  private void keys(JsonNode schema, String path) {
    String field = path + ".x-kubernetes-list-map-keys";
    List<String> keys = Json.texts(schema, "x-kubernetes-list-map-keys");
    if (keys.isEmpty()) {
      errors.add(FieldError.required(field, "must not be empty if x-kubernetes-list-type is map"));
    }
    Set<String> required = new HashSet<>(Json.texts(schema, "items", "required"));
    for (String key : keys) {
      JsonNode property = Json.at(schema, "items", "properties", key);
      if (property == null) {
        errors.add(
            FieldError.invalid(
                field,
                schema.path("x-kubernetes-list-map-keys"),
                "entries must all be names of item properties"));
      } else if (!required.contains(key) && !property.has("default")) {
        errors.add(
            FieldError.required(
                path + ".items.properties[" + key + "].default",
                "this property is in x-kubernetes-list-map-keys, so it must have a default or be a"
                    + " required property"));
      }
    }
  }

  private void junctors(JsonNode schema, String path, boolean intOrString) {
    for (String junctor : JUNCTORS) {
      List<JsonNode> parts = Json.items(schema, junctor);
      if (intOrString && INT_OR_STRING.equals(schema.get(junctor))) {
        continue;
      }
      for (int i = 0; i < parts.size(); i++) {
        belowJunctor(parts.get(i), path + "." + junctor + "[" + i + "]", intOrString);
      }
    }
    if (Json.at(schema, "not") instanceof ObjectNode not) {
      belowJunctor(not, path + ".not", false);
    }
  }

  private void belowJunctor(JsonNode schema, String path, boolean intOrString) {
    DECLARATIONS.forEach((word, state) -> {
      if (schema.has(word)) {
        errors.add(
            FieldError.forbidden(path + "." + word, "must be " + state + " to be structural"));
      }
    });
    for (Map.Entry<String, JsonNode> field : Json.fields(schema, "properties")) {
      belowJunctor(field.getValue(), path + ".properties[" + field.getKey() + "]", false);
    }
    if (Json.at(schema, "items") instanceof ObjectNode items) {
      belowJunctor(items, path + ".items", false);
    }
    junctors(schema, path, intOrString);
  }

  private void children(JsonNode schema, String path) {
    for (Map.Entry<String, JsonNode> field : Json.fields(schema, "properties")) {
      visit(field.getValue(), path + ".properties[" + field.getKey() + "]");
    }
    if (Json.at(schema, "items") instanceof ObjectNode items) {
      visit(items, path + ".items");
    }
    if (Json.at(schema, "additionalProperties") instanceof ObjectNode values) {
      visit(values, path + ".additionalProperties");
    }
  }
}
