package io.kvorum.node.net.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Reads and writes Jackson's trees without an `ObjectMapper`, which loads hundreds of classes.
/// `JsonNode.toString` creates one too, so use [#write].
///
/// Malformed text and a missing or mistyped field throw an [IllegalArgumentException]. Jackson's
/// own accessors would return 0 or an empty string.
public final class JsonTrees {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final JsonFactory STREAMS =
      new JsonFactoryBuilder()
          // The factory would keep the names that clients send.
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
          // The text is in memory already. The default limit on nesting bounds the recursion.
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
          .build();

  private JsonTrees() {}

  public static ObjectNode newObject() {
    return NODES.objectNode();
  }

  public static ObjectNode parseObject(String text) {
    if (parse(text) instanceof ObjectNode object) {
      return object;
    }
    throw new IllegalArgumentException("expected a JSON object");
  }

  /// Parses exactly one value. It skips a byte order mark, which some editors add.
  public static JsonNode parse(String text) {
    String json = text.startsWith("\uFEFF") ? text.substring(1) : text;
    try (JsonParser parser = STREAMS.createParser(json)) {
      parser.nextToken();
      JsonNode value = read(parser);
      if (parser.nextToken() != null) {
        throw new IllegalArgumentException("expected only one JSON value");
      }
      return value;
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(e.getOriginalMessage(), e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static JsonNode read(JsonParser parser) throws IOException {
    return switch (parser.currentToken()) {
      case START_OBJECT -> {
        ObjectNode object = newObject();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
          parser.nextToken();
          object.set(name, read(parser));
        }
        yield object;
      }
      case START_ARRAY -> {
        ArrayNode array = NODES.arrayNode();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          array.add(read(parser));
        }
        yield array;
      }
      case VALUE_STRING -> NODES.textNode(parser.getText());
      case VALUE_NUMBER_INT -> NODES.numberNode(parser.getBigIntegerValue());
      case VALUE_NUMBER_FLOAT -> NODES.numberNode(parser.getDoubleValue());
      case VALUE_TRUE, VALUE_FALSE -> NODES.booleanNode(parser.getBooleanValue());
      case VALUE_NULL -> NODES.nullNode();
      case null, default -> throw new IllegalArgumentException("expected a JSON value");
    };
  }

  /// Returns compact JSON.
  public static String write(JsonNode value) {
    var text = new StringWriter();
    try (JsonGenerator generator = STREAMS.createGenerator(text)) {
      write(value, generator);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  private static void write(JsonNode value, JsonGenerator generator) throws IOException {
    if (value.isObject()) {
      generator.writeStartObject();
      for (Map.Entry<String, JsonNode> field : value.properties()) {
        generator.writeFieldName(field.getKey());
        write(field.getValue(), generator);
      }
      generator.writeEndObject();
    } else if (value.isArray()) {
      generator.writeStartArray();
      for (JsonNode item : value) {
        write(item, generator);
      }
      generator.writeEndArray();
    } else if (value.isTextual()) {
      generator.writeString(value.textValue());
    } else {
      generator.writeRawValue(value.asText());
    }
  }

  public static String text(JsonNode parent, String name) {
    return field(parent, name, "a string", JsonNode::isTextual).textValue();
  }

  public static long number(JsonNode parent, String name) {
    Predicate<JsonNode> isLong = value -> value.isIntegralNumber() && value.canConvertToLong();
    return field(parent, name, "a signed 64-bit integer", isLong).longValue();
  }

  public static boolean bool(JsonNode parent, String name) {
    return field(parent, name, "true or false", JsonNode::isBoolean).booleanValue();
  }

  public static JsonNode object(JsonNode parent, String name) {
    return field(parent, name, "an object", JsonNode::isObject);
  }

  public static List<JsonNode> objects(JsonNode parent, String name) {
    return field(parent, name, "an array of objects", arrayOf(JsonNode::isObject))
        .valueStream()
        .toList();
  }

  public static List<String> texts(JsonNode parent, String name) {
    return field(parent, name, "an array of strings", arrayOf(JsonNode::isTextual))
        .valueStream()
        .map(JsonNode::textValue)
        .toList();
  }

  private static Predicate<JsonNode> arrayOf(Predicate<JsonNode> item) {
    return value -> value.isArray() && value.valueStream().allMatch(item);
  }

  private static JsonNode field(
      JsonNode parent, String name, String expected, Predicate<JsonNode> isValid) {
    JsonNode value = parent.path(name);
    if (!isValid.test(value)) {
      throw new IllegalArgumentException("the field \"%s\" must be %s".formatted(name, expected));
    }
    return value;
  }
}
