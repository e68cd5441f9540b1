package io.kvorum.crds;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// How a CRD may reject, prune or default differently what an older one accepted. It cannot tell
/// what a pattern or a rule admits, so every new one counts.
final class CrdBreaks {

  /// @param name of the field, as the changelog writes it; for a whole CRD, of its kind
  record Break(String name, String what) {}

  private final String kind;
  private final List<Break> found = new ArrayList<>();

  private CrdBreaks(String kind) {
    this.kind = kind;
  }

  /// @param now a missing node if the CRD is gone
  static List<Break> between(JsonNode old, JsonNode now) {
    var breaks = new CrdBreaks(old.at("/spec/names/kind").asText());
    breaks.compareCrds(old.path("spec"), now.path("spec"));
    return breaks.found;
  }

  private void compareCrds(JsonNode old, JsonNode now) {
    require(old.path("scope").equals(now.path("scope")), "", "is gone, or has another scope");
    for (JsonNode before : old.path("versions")) {
      List<JsonNode> served =
          now.path("versions")
              .valueStream()
              .filter(each -> each.path("name").equals(before.path("name")))
              .filter(each -> each.path("served").asBoolean())
              .toList();
      require(!served.isEmpty(), "", "is not served as " + before.path("name").asText());
      for (JsonNode after : served) {
        compare("", before.at("/schema/openAPIV3Schema"), after.at("/schema/openAPIV3Schema"));
      }
    }
  }

  private void compare(String path, JsonNode old, JsonNode now) {
    if (now.isMissingNode()) {
      require(old.isMissingNode(), path, "is gone");
      return;
    }
    var keywords = new TreeSet<String>();
    old.fieldNames().forEachRemaining(keywords::add);
    now.fieldNames().forEachRemaining(keywords::add);
    for (String keyword : keywords) {
      JsonNode before = old.path(keyword);
      JsonNode after = now.path(keyword);
      switch (keyword) {
        case "properties" ->
            before.forEachEntry((name, field) -> compare(of(path, name), field, after.path(name)));
        case "items", "additionalProperties" -> compare(path + "[]", before, after);
        case "required" -> compareRequired(path, before, now);
        case "default" ->
            require(before.equals(within(old, after)), path, change(keyword, before, after));
        case "x-kubernetes-validations" -> compareRules(path, before, after);
        default -> require(isAsWide(keyword, before, after), path, change(keyword, before, after));
      }
    }
  }

  /// The API server fills in a default before it looks for a required field.
  private void compareRequired(String path, JsonNode before, JsonNode now) {
    for (JsonNode name : now.path("required")) {
      require(
          contains(before, name) || now.path("properties").path(name.asText()).has("default"),
          of(path, name.asText()),
          "is now required");
    }
  }

  private void compareRules(String path, JsonNode before, JsonNode after) {
    List<JsonNode> known = before.valueStream().map(CrdBreaks::withoutWords).toList();
    for (JsonNode rule : after) {
      require(known.contains(withoutWords(rule)), path, "has the new rule " + rule.path("rule"));
    }
  }

  private static JsonNode withoutWords(JsonNode rule) {
    return rule.<ObjectNode>deepCopy().retain("rule", "optionalOldSelf");
  }

  /// A default without the fields that the schema lacks, because a new field may have one.
  private static JsonNode within(JsonNode schema, JsonNode value) {
    if (!(value instanceof ObjectNode object) || !schema.has("properties")) {
      return value;
    }
    ObjectNode known = object.objectNode();
    for (var field : schema.path("properties").properties()) {
      if (object.has(field.getKey())) {
        known.set(field.getKey(), within(field.getValue(), object.path(field.getKey())));
      }
    }
    return known;
  }

  /// A keyword that is not listed here must stay as it is.
  private static boolean isAsWide(String keyword, JsonNode before, JsonNode after) {
    if (before.equals(after) || keyword.equals("description")) {
      return true;
    }
    boolean isKept = !before.isMissingNode();
    return switch (keyword) {
      case "minimum", "minLength", "minItems", "minProperties" ->
          after.isMissingNode() || (isKept && after.asDouble() <= before.asDouble());
      case "maximum", "maxLength", "maxItems", "maxProperties" ->
          after.isMissingNode() || (isKept && after.asDouble() >= before.asDouble());
      case "enum" ->
          after.isMissingNode()
              || (isKept && before.valueStream().allMatch(value -> contains(after, value)));
      default -> after.isMissingNode() && Set.of("pattern", "format").contains(keyword);
    };
  }

  private static boolean contains(JsonNode list, JsonNode value) {
    return list.valueStream().anyMatch(value::equals);
  }

  private static String change(String keyword, JsonNode before, JsonNode after) {
    return "changes %s from %s to %s".formatted(keyword, text(before), text(after));
  }

  private static String text(JsonNode value) {
    return value.isMissingNode() ? "none" : value.toString();
  }

  private static String of(String path, String field) {
    return path.isEmpty() ? field : path + "." + field;
  }

  private void require(boolean holds, String path, String otherwise) {
    if (!holds) {
      String name = path.isEmpty() ? kind : path;
      found.add(new Break(name, (kind + " " + path).strip() + " " + otherwise));
    }
  }
}
