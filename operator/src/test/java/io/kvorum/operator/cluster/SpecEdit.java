package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.testkit.ProjectRoot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One field of a CRD with one value. The fields come from the schemas, and the values from
/// `edits/values.yaml`.
///
/// @param path begins with the kind; it passes through the first item of a list
/// @param immutable whether a rule of the CRD rejects the edit, or the way back
/// @param entry what the file says about the field
record SpecEdit(
    List<String> path, JsonNode value, boolean wrong, boolean immutable, JsonNode entry) {
  /// The operator alone writes these.
  private static final Set<String> INTERNAL = Set.of("StoreMember", "StoreState");

  private static final JsonNode VALUES =
      read(ProjectRoot.find().resolve("operator/src/test/resources/edits/values.yaml"));

  /// The schemas of the specs that users edit, by kind.
  static Map<String, JsonNode> schemas() throws IOException {
    var schemas = new TreeMap<String, JsonNode>();
    try (Stream<Path> files =
        Files.list(ProjectRoot.find().resolve("manifests/charts/kvorum/files/crds"))) {
      files
          .map(SpecEdit::read)
          .forEach(crd ->
              schemas.put(
                  crd.at("/spec/names/kind").asText(),
                  crd.at("/spec/versions/0/schema/openAPIV3Schema/properties/spec")));
    }
    schemas.keySet().removeAll(INTERNAL);
    return schemas;
  }

  private static JsonNode read(Path file) {
    try {
      return Serialization.unmarshal(Files.readString(file), JsonNode.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// The edits of all fields. It fails if a field has no values.
  static List<SpecEdit> of(Map<String, JsonNode> schemas) {
    var edits = new ArrayList<SpecEdit>();
    schemas.forEach((kind, schema) -> collect(List.of(kind), schema, false, edits));
    return edits;
  }

  private static void collect(
      List<String> path, JsonNode schema, boolean inImmutable, List<SpecEdit> edits) {
    List<String> rules = schema.path("x-kubernetes-validations").findValuesAsText("rule");
    boolean immutable =
        inImmutable || rules.stream().anyMatch(rule -> rule.matches("self [=>]= oldSelf"));
    JsonNode entry = entry(path);
    requireBounds(path, schema, entry);
    JsonNode fields = (schema.has("items") ? schema.path("items") : schema).path("properties");
    var values = new LinkedHashMap<JsonNode, Boolean>();
    schema.path("enum").forEach(value -> values.put(value, false));
    if (schema.path("type").asText().equals("boolean")) {
      values.put(BooleanNode.TRUE, false);
      values.put(BooleanNode.FALSE, false);
    }
    assertThat(!fields.isEmpty() || !values.isEmpty() || (entry.has("valid") && entry.has("wrong")))
        .as("edits/values.yaml has valid and wrong values for %s", String.join(".", path))
        .isTrue();
    entry.path("valid").forEach(value -> values.put(value, false));
    entry.path("wrong").forEach(value -> values.put(value, true));
    assertThat(values.keySet())
        .as("admitted for %s", path)
        .allMatch(value -> admits(schema, value));
    assertThat(entry.path("invalid"))
        .as("rejected for %s", path)
        .noneMatch(value -> admits(schema, value));
    values.forEach((value, wrong) -> edits.add(new SpecEdit(path, value, wrong, immutable, entry)));
    for (var field : fields.properties()) {
      String unchanged = "self.%s == oldSelf.%1$s".formatted(field.getKey());
      collect(
          Stream.concat(path.stream(), Stream.of(field.getKey())).toList(),
          field.getValue(),
          immutable || rules.stream().anyMatch(rule -> rule.contains(unchanged)),
          edits);
    }
  }

  /// An amount is the likeliest value to be valid although nobody can mean it. The minimum of a
  /// quantity does not count, because it applies only to numbers without a unit.
  private static void requireBounds(List<String> path, JsonNode schema, JsonNode entry) {
    boolean isNumber = Set.of("integer", "number").contains(schema.path("type").asText());
    boolean isQuantity =
        schema.has("x-kubernetes-int-or-string")
            || schema.path("additionalProperties").has("x-kubernetes-int-or-string");
    if (!isNumber && !isQuantity && !schema.path("format").asText().equals("duration")) {
      return;
    }
    String rules = schema.path("x-kubernetes-validations").findValuesAsText("rule").toString();
    String need = "%s has a bound in the schema, or edits/values.yaml explains its %s value";
    assertThat((isNumber && schema.has("minimum")) || rules.contains(">") || entry.has("smallest"))
        .as(need, String.join(".", path), "smallest")
        .isTrue();
    assertThat(
            schema.path("maximum").asDouble(Integer.MAX_VALUE) != Integer.MAX_VALUE
                || rules.contains("<")
                || entry.has("largest"))
        .as(need, String.join(".", path), "largest")
        .isTrue();
  }

  /// It checks patterns and bounds. Only an API server evaluates CEL.
  private static boolean admits(JsonNode schema, JsonNode value) {
    if (value.isArray()) {
      return value.valueStream().allMatch(item -> admits(schema.path("items"), item));
    }
    if (value.isNumber()) {
      return value.asDouble() >= schema.path("minimum").asDouble(0)
          && value.asDouble() <= schema.path("maximum").asDouble(Double.MAX_VALUE);
    }
    return Pattern.compile(schema.path("pattern").asText()).matcher(value.asText()).find();
  }

  private static JsonNode entry(List<String> path) {
    return IntStream.range(0, path.size())
        .mapToObj(from -> VALUES.path(String.join(".", path.subList(from, path.size()))))
        .filter(JsonNode::isObject)
        .findFirst()
        .map(entry -> entry.has("like") ? VALUES.path(entry.path("like").asText()) : entry)
        .orElse(MissingNode.getInstance());
  }

  /// The spec of a kind before any edit.
  static ObjectNode base(String kind) {
    return VALUES.path(kind).path("spec").deepCopy();
  }

  String kind() {
    return path.getFirst();
  }

  /// The parts of the state that may differ, with the reasons.
  JsonNode exceptions(String key) {
    return entry.path(key).path(value.asText());
  }

  /// The spec without the edit.
  ObjectNode before() {
    ObjectNode spec = base(kind());
    patch(spec, "from");
    return spec;
  }

  /// The spec with the edit.
  ObjectNode after() {
    ObjectNode spec = before();
    patch(spec, "with");
    ObjectNode parent = enclosing(spec, path.size() - 1);
    merge(parent, entry.path("when").path(value.asText()));
    parent.set(path.getLast(), value);
    return spec;
  }

  private void patch(ObjectNode spec, String key) {
    for (int depth = 1; depth < path.size(); depth++) {
      JsonNode patch = entry(path.subList(0, depth + 1)).path(key);
      if (patch.isObject()) {
        merge(enclosing(spec, depth), patch);
      }
    }
  }

  private ObjectNode enclosing(ObjectNode spec, int depth) {
    ObjectNode object = spec;
    for (String name : path.subList(1, depth)) {
      object =
          object.path(name).path(0) instanceof ObjectNode item
              ? item
              : object.withObjectProperty(name);
    }
    return object;
  }

  private static void merge(ObjectNode object, JsonNode patch) {
    object.setAll(patch instanceof ObjectNode fields ? fields.deepCopy() : object.objectNode());
    object.removeNulls();
  }

  @Override
  public String toString() {
    return String.join(".", path) + ": " + value;
  }
}
