package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.cel.CelRules;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.schema.FieldError;
import io.kvorum.localkube.schema.Schema;
import io.kvorum.localkube.schema.SchemaReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Validates CustomResourceDefinitions, fills in their status, and derives their resource types.
final class CrdRules implements KindRules {

  private static final List<String> SCOPES = List.of("Cluster", "Namespaced");

  private static final List<String> COLUMN_TYPES =
      List.of("boolean", "date", "integer", "number", "string");

  private static final Pattern LABEL = Pattern.compile("[a-z]([-a-z0-9]{0,61}[a-z0-9])?");

  private static final String LABEL_RULE =
      "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an"
          + " alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or"
          + " 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')";

  /// Caches the compiled CEL rules by their schema.
  private final Map<ObjectNode, Optional<CelRules>> compiled = new HashMap<>();

  /// Fills in the names and marks the CRD as Established, which is immediate here.
  @Override
  public void prepare(ObjectNode definition) {
    ObjectNode names = Json.with(definition, "spec", "names");
    String kind = Json.text(names, "kind");
    if (!names.has("singular")) {
      names.put("singular", Json.lower(kind));
    }
    if (!names.has("listKind")) {
      names.put("listKind", kind + "List");
    }
    if (!Json.has(definition, "spec", "conversion")) {
      Json.with(definition, "spec", "conversion").put("strategy", "None");
    }
    dropZeroPriorities(definition);
    ObjectNode status = Json.with(definition, "status");
    status.set("acceptedNames", names.deepCopy());
    Set<String> stored = new LinkedHashSet<>(Json.texts(status, "storedVersions"));
    stored.add(storage(definition));
    status.set("storedVersions", Json.strings(stored));
    if (!status.has("conditions")) {
      ArrayNode conditions = status.putArray("conditions");
      condition(conditions, "NamesAccepted", "NoConflicts", "no conflicts found");
      condition(
          conditions,
          "Established",
          "InitialNamesAccepted",
          "the initial names have been accepted");
    }
  }

  /// Kubernetes drops a priority of 0, so `kubectl apply` of a file that sets one always finds a
  /// difference.
  private static void dropZeroPriorities(ObjectNode definition) {
    for (JsonNode version : Json.items(definition, "spec", "versions")) {
      for (JsonNode column : Json.items(version, "additionalPrinterColumns")) {
        if (Json.number(column, 0, "priority") == 0 && column instanceof ObjectNode object) {
          object.remove("priority");
        }
      }
    }
  }

  private static void condition(ArrayNode list, String type, String reason, String message) {
    list.addObject()
        .put("type", type)
        .put("status", "True")
        .put("lastTransitionTime", Metadata.now())
        .put("reason", reason)
        .put("message", message);
  }

  private static String storage(JsonNode definition) {
    return Json.items(definition, "spec", "versions").stream()
        .filter(version -> Json.flag(version, "storage"))
        .map(version -> Json.text(version, "name"))
        .findFirst()
        .orElse("");
  }

  @Override
  public List<FieldError> check(ObjectNode definition) {
    var errors = new ArrayList<FieldError>();
    names(definition, errors);
    List<JsonNode> versions = Json.items(definition, "spec", "versions");
    if (versions.stream().filter(v -> Json.flag(v, "storage")).count() != 1) {
      errors.add(
          FieldError.invalid(
              "spec.versions",
              definition.path("spec").path("versions"),
              "must have exactly one version marked as storage version"));
    }
    for (int i = 0; i < versions.size(); i++) {
      String path = "spec.versions[" + i + "]";
      label(versions.get(i), "name", path + ".name", errors);
      // For a CRD with one version, Kubernetes reports these errors under `spec`, not the version.
      boolean single = versions.size() == 1;
      schema(versions.get(i), single ? "spec.validation" : path + ".schema", errors);
      columns(versions.get(i), single ? "spec" : path, errors);
      scale(versions.get(i), (single ? "spec" : path) + ".subresources.scale", errors);
    }
    return errors;
  }

  private static void names(ObjectNode definition, List<FieldError> errors) {
    JsonNode spec = definition.path("spec");
    String group = Json.text(spec, "group");
    String plural = Json.text(spec, "names", "plural");
    String name = Json.text(definition, "metadata", "name");
    if (!name.equals(plural + "." + group)) {
      errors.add(
          FieldError.invalid("metadata.name", name, "must be spec.names.plural+\".\"+spec.group"));
    }
    if (group.isEmpty()) {
      errors.add(FieldError.required("spec.group", ""));
    } else if (!group.contains(".")) {
      errors.add(
          FieldError.invalid("spec.group", group, "should be a domain with at least one dot"));
    }
    String scope = Json.text(spec, "scope");
    if (scope.isEmpty()) {
      errors.add(FieldError.required("spec.scope", ""));
    } else if (!SCOPES.contains(scope)) {
      errors.add(FieldError.unsupported("spec.scope", spec.path("scope"), Json.strings(SCOPES)));
    }
    label(spec.path("names"), "plural", "spec.names.plural", errors);
    if (Json.text(spec, "names", "kind").isEmpty()) {
      errors.add(FieldError.required("spec.names.kind", ""));
    }
  }

  private static void label(JsonNode at, String field, String path, List<FieldError> errors) {
    String label = Json.text(at, field);
    if (label.isEmpty()) {
      errors.add(FieldError.required(path, ""));
    } else if (!LABEL.matcher(label).matches()) {
      errors.add(FieldError.invalid(path, label, LABEL_RULE));
    }
  }

  private void schema(JsonNode version, String path, List<FieldError> errors) {
    JsonNode source = Json.at(version, "schema", "openAPIV3Schema");
    String here = path + ".openAPIV3Schema";
    if (!(source instanceof ObjectNode schema)) {
      errors.add(FieldError.required(here, "schemas are required"));
      return;
    }
    if (!Json.text(schema, "type").equals("object")) {
      errors.add(
          FieldError.invalid(
              here + ".type", Json.text(schema, "type"), "must be object at the root"));
    }
    errors.addAll(StructuralSchema.check(schema, here));
    if (errors.isEmpty()) {
      Optional<CelRules> rules = rules(schema, here);
      rules.ifPresent(compiled -> errors.addAll(compiled.mistakes()));
      if (errors.isEmpty()) {
        errors.addAll(DefaultsValidator.check(schema, rules, here));
      }
    }
  }

  private static void columns(JsonNode version, String path, List<FieldError> errors) {
    List<JsonNode> columns = Json.items(version, "additionalPrinterColumns");
    for (int i = 0; i < columns.size(); i++) {
      String here = path + ".additionalPrinterColumns[" + i + "]";
      String type = Json.text(columns.get(i), "type");
      if (!COLUMN_TYPES.contains(type)) {
        errors.add(
            FieldError.invalid(
                here + ".type", type, "must be one of " + String.join(",", COLUMN_TYPES)));
      }
      String jsonPath = Json.text(columns.get(i), "jsonPath");
      if (!jsonPath.startsWith(".")) {
        errors.add(
            FieldError.invalid(
                here + ".JSONPath", jsonPath, "must be a simple json path starting with ."));
      }
    }
  }

  private static void scale(JsonNode version, String path, List<FieldError> errors) {
    JsonNode scale = Json.at(version, "subresources", "scale");
    if (scale == null) {
      return;
    }
    for (String part : List.of("spec", "status")) {
      String field = part + "ReplicasPath";
      String jsonPath = Json.text(scale, field);
      if (jsonPath.isEmpty()) {
        errors.add(FieldError.required(path + "." + field, ""));
      } else if (!jsonPath.startsWith("." + part + ".")) {
        errors.add(
            FieldError.invalid(
                path + "." + field, jsonPath, "should be a json path under ." + part));
      }
    }
  }

  @Override
  public List<FieldError> checkUpdate(ObjectNode definition, ObjectNode before) {
    String was = Json.text(before, "spec", "scope");
    return Json.text(definition, "spec", "scope").equals(was)
        ? List.of()
        : List.of(
            FieldError.invalid(
                "spec.scope", definition.path("spec").path("scope"), "field is immutable"));
  }

  /// The resources that a definition adds: one for each served version.
  List<ResourceType> resources(ObjectNode definition) {
    var types = new ArrayList<ResourceType>();
    for (JsonNode version : Json.items(definition, "spec", "versions")) {
      if (Json.flag(version, "served")
          && Json.at(version, "schema", "openAPIV3Schema") instanceof ObjectNode source) {
        types.add(resource(definition, version, source));
      }
    }
    return types;
  }

  private ResourceType resource(ObjectNode definition, JsonNode version, ObjectNode source) {
    JsonNode spec = definition.path("spec");
    JsonNode names = spec.path("names");
    JsonNode scale = Json.at(version, "subresources", "scale");
    Set<String> subresources = new LinkedHashSet<>();
    if (Json.has(version, "subresources", "status")) {
      subresources.add("status");
    }
    if (scale != null) {
      subresources.add("scale");
    }
    return new ResourceType(
        Json.text(spec, "group"),
        Json.text(version, "name"),
        new ResourceType.Names(
            Json.text(names, "kind"),
            Json.text(names, "plural"),
            Json.text(names, "singular"),
            Json.texts(names, "shortNames"),
            Json.texts(names, "categories")),
        Json.text(spec, "scope").equals("Namespaced"),
        SchemaReader.readResource(source),
        subresources,
        ResourceType.ALL_VERBS,
        selectable(version),
        new ResourceType.Custom(
            Json.items(version, "additionalPrinterColumns"),
            scale,
            storage(definition),
            () -> rules(source, "")));
  }

  private static List<String> selectable(JsonNode version) {
    return Json.items(version, "selectableFields").stream()
        .map(each -> Json.text(each, "jsonPath").replaceFirst("^\\.", ""))
        .toList();
  }

  private synchronized Optional<CelRules> rules(ObjectNode source, String path) {
    return compiled.computeIfAbsent(source, _ -> compile(source, path));
  }

  private static Optional<CelRules> compile(ObjectNode source, String path) {
    Schema schema = SchemaReader.readResource(source);
    return CelRules.in(schema) ? Optional.of(CelRules.compile(schema, path)) : Optional.empty();
  }
}
