package io.kvorum.localkube.json;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Shorthand methods for reading and building JSON trees.
///
/// An absent field and JSON null both read as absent.
public final class Json {

  /// Compares numbers by value, so that a parsed `1` equals `1L`.
  private static final Comparator<JsonNode> BY_VALUE =
      (a, b) -> {
        if (a.isNumber() && b.isNumber()) {
          return a.decimalValue().compareTo(b.decimalValue());
        }
        return a.equals(b) ? 0 : 1;
      };

  private static final ObjectMapper MAPPER = JsonMapper.builder().build();

  private Json() {}

  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  public static JsonNode parse(String text) {
    try {
      return MAPPER.readTree(text);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException("not JSON: " + text, e);
    }
  }

  public static String name(JsonNode object) {
    return text(object, "metadata", "name");
  }

  public static String namespace(JsonNode object) {
    return text(object, "metadata", "namespace");
  }

  public static String uid(JsonNode object) {
    return text(object, "metadata", "uid");
  }

  /// A reference to an object of the core group.
  public static ObjectNode reference(String kind, JsonNode object) {
    ObjectNode reference = object().put("apiVersion", "v1").put("kind", kind);
    return reference
        .put("namespace", namespace(object))
        .put("name", name(object))
        .put("uid", uid(object));
  }

  /// The node at a path of field names, or null when any part is absent or null.
  public static @Nullable JsonNode at(@Nullable JsonNode node, String... path) {
    @Nullable JsonNode here = node;
    for (String name : path) {
      if (here == null) {
        return null;
      }
      here = here.get(name);
    }
    return here == null || here.isNull() ? null : here;
  }

  public static boolean has(@Nullable JsonNode node, String... path) {
    return at(node, path) != null;
  }

  /// The text at a path, or "" when there is none. Numbers and booleans read as their text.
  public static String text(@Nullable JsonNode node, String... path) {
    JsonNode found = at(node, path);
    return found == null || found.isContainerNode() ? "" : found.asText();
  }

  public static long number(@Nullable JsonNode node, long otherwise, String... path) {
    JsonNode found = at(node, path);
    return found == null || !found.isNumber() ? otherwise : found.longValue();
  }

  public static boolean flag(@Nullable JsonNode node, String... path) {
    JsonNode found = at(node, path);
    return found != null && found.asBoolean();
  }

  /// The elements of the array at a path; none when it is absent.
  public static List<JsonNode> items(@Nullable JsonNode node, String... path) {
    JsonNode found = at(node, path);
    if (found == null || !found.isArray()) {
      return List.of();
    }
    return found.valueStream().toList();
  }

  public static List<String> texts(@Nullable JsonNode node, String... path) {
    return items(node, path).stream().map(JsonNode::asText).toList();
  }

  /// Whether an object's status has a condition of this type that is True.
  public static boolean condition(JsonNode object, String type) {
    return items(object, "status", "conditions").stream()
        .anyMatch(each -> text(each, "type").equals(type) && text(each, "status").equals("True"));
  }

  /// The fields of the object at a path; none when it is absent.
  public static List<Map.Entry<String, JsonNode>> fields(@Nullable JsonNode node, String... path) {
    JsonNode found = at(node, path);
    if (found == null || !found.isObject()) {
      return List.of();
    }
    return List.copyOf(found.properties());
  }

  /// The object at a path. Creates any missing objects along the path.
  public static ObjectNode with(ObjectNode node, String... path) {
    ObjectNode here = node;
    for (String name : path) {
      here = here.get(name) instanceof ObjectNode next ? next : here.putObject(name);
    }
    return here;
  }

  /// The array at a field, created if it is absent.
  public static ArrayNode withArray(ObjectNode node, String name) {
    return node.get(name) instanceof ArrayNode array ? array : node.putArray(name);
  }

  /// Equal as JSON values; the order of fields does not matter, numbers compare by value.
  public static boolean same(JsonNode a, JsonNode b) {
    return a.equals(BY_VALUE, b);
  }

  /// Lower case, the same in every locale.
  public static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }
}
