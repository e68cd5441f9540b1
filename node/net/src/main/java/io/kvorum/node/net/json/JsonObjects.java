package io.kvorum.node.net.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.io.CharacterEscapes;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.JsonRecyclerPools;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/// Writes compact JSON objects with Jackson's generator.
public final class JsonObjects {
  /// How many buffers of 8 KB are kept for reuse. Few threads write JSON at the same moment.
  private static final int POOLED_BUFFERS = 16;

  private static final JsonFactory GENERATORS =
      new JsonFactoryBuilder()
          // By default each thread has its own buffer, so each virtual thread would allocate one.
          .recyclerPool(JsonRecyclerPools.newBoundedPool(POOLED_BUFFERS))
          .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
          // A tree of API v2 may be thousands of levels deep.
          .streamWriteConstraints(
              StreamWriteConstraints.builder().maxNestingDepth(Integer.MAX_VALUE).build())
          .build();

  private static final CharacterEscapes GO_ESCAPES = new GoEscapes("<>&\u2028\u2029");
  private static final CharacterEscapes LOG_ESCAPES = new GoEscapes("");

  /// Writes fields into an object that is open.
  @FunctionalInterface
  public interface Fields {
    void write(JsonGenerator json) throws IOException;
  }

  private JsonObjects() {}

  /// Returns an object whose strings are escaped as in etcd's responses.
  public static String write(Fields fields) {
    return write(fields, GO_ESCAPES).toString();
  }

  private static StringBuffer write(Fields fields, CharacterEscapes escapes) {
    var text = new StringWriter();
    try (JsonGenerator json = GENERATORS.createGenerator(text)) {
      json.setCharacterEscapes(escapes);
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.getBuffer();
  }

  /// Like [#write(Fields)], with a line break at the end.
  public static String writeLine(Fields fields) {
    return write(fields, GO_ESCAPES).append('\n').toString();
  }

  /// Returns an object for a line of the log, with only the escapes that JSON requires.
  public static String writeForLog(Fields fields) {
    return write(fields, LOG_ESCAPES).toString();
  }

  /// Like [#writeForLog], without the braces.
  public static String writeFields(Fields fields) {
    StringBuffer object = write(fields, LOG_ESCAPES);
    return object.substring(1, object.length() - 1);
  }

  /// Returns a generator for JSON of any size, with the escapes of [#write(Fields)].
  public static JsonGenerator generator(Writer target) throws IOException {
    return GENERATORS.createGenerator(target).setCharacterEscapes(GO_ESCAPES);
  }

  public static void writeStringsField(JsonGenerator json, String name, Collection<String> texts)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (String text : texts) {
      json.writeString(text);
    }
    json.writeEndArray();
  }

  /// How many characters have been written so far, for the generator that [Fields] are given.
  public static int length(JsonGenerator json) {
    return ((StringWriter) json.getOutputTarget()).getBuffer().length() + json.getOutputBuffered();
  }

  /// Go has fewer short forms. Outside the log it also escapes what is special in HTML or
  /// JavaScript.
  private static final class GoEscapes extends CharacterEscapes {
    private static final long serialVersionUID = 1;

    private final int[] ascii = standardAsciiEscapesForJSON();
    private final String special;

    GoEscapes(String special) {
      this.special = special;
      for (int each = 0; each < ascii.length; each++) {
        if (each == '\b' || each == '\f' || special.indexOf(each) >= 0) {
          ascii[each] = ESCAPE_STANDARD;
        }
      }
    }

    @Override
    public int[] getEscapeCodesForAscii() {
      return ascii;
    }

    @Override
    public @Nullable SerializableString getEscapeSequence(int character) {
      return special.indexOf(character) >= 0
          ? new SerializedString("\\u" + Integer.toHexString(character))
          : null;
    }
  }
}
