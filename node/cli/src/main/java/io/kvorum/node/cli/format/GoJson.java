package io.kvorum.node.cli.format;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.net.json.JsonObjects;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/// Prints JSON the way Go's encoder writes etcd's messages: fields in their declared order, zero
/// values left out, bytes in base64, 64-bit integers and enums as plain numbers.
public final class GoJson {

  /// Writes one whole value.
  @FunctionalInterface
  public interface Value {
    void write(JsonGenerator json) throws IOException;
  }

  private GoJson() {}

  /// Prints a value as one line.
  public static void print(ConsoleOutput output, Value value) throws ConsoleOutput.Closed {
    try (JsonGenerator json = generator(output)) {
      value.write(json);
    } catch (ConsoleOutput.Closed e) {
      throw e;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    output.line("");
  }

  /// Returns a generator that prints. Flushing or closing it only hands its text to `output`.
  public static JsonGenerator generator(ConsoleOutput output) throws IOException {
    var bytes =
        new OutputStream() {
          @Override
          public void write(int one) throws ConsoleOutput.Closed {
            output.bytes(new byte[] {(byte) one});
          }

          @Override
          public void write(byte[] all, int offset, int length) throws ConsoleOutput.Closed {
            output.bytes(Arrays.copyOfRange(all, offset, offset + length));
          }
        };
    return JsonObjects.generator(new OutputStreamWriter(bytes, StandardCharsets.UTF_8));
  }

  static void writeMessage(JsonGenerator json, Message message) throws IOException {
    json.writeStartObject();
    writeFields(json, message);
    json.writeEndObject();
  }

  /// Writes a message's fields into the current object.
  static void writeFields(JsonGenerator json, Message message) throws IOException {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.isRepeated()) {
        writeList(json, message, field);
      } else if (field.getRealContainingOneof() != null) {
        if (message.hasField(field)) {
          json.writeObjectFieldStart(capitalized(field.getRealContainingOneof().getName()));
          json.writeFieldName(field.getName());
          writeValue(json, field, message.getField(field));
          json.writeEndObject();
        }
      } else if (field.hasPresence()
          ? message.hasField(field)
          : !message.getField(field).equals(field.getDefaultValue())) {
        json.writeFieldName(field.getName());
        writeValue(json, field, message.getField(field));
      }
    }
  }

  private static void writeList(JsonGenerator json, Message message, FieldDescriptor field)
      throws IOException {
    if (message.getRepeatedFieldCount(field) == 0) {
      return;
    }
    json.writeArrayFieldStart(field.getName());
    for (Object value : (List<?>) message.getField(field)) {
      writeValue(json, field, value);
    }
    json.writeEndArray();
  }

  private static void writeValue(JsonGenerator json, FieldDescriptor field, Object value)
      throws IOException {
    boolean unsigned =
        field.getType() == FieldDescriptor.Type.UINT64
            || field.getType() == FieldDescriptor.Type.UINT32;
    switch (value) {
      case Message message -> writeMessage(json, message);
      case ByteString bytes -> json.writeBinary(bytes.toByteArray());
      case String text -> json.writeString(text);
      case Boolean bool -> json.writeBoolean(bool);
      case EnumValueDescriptor constant -> json.writeNumber(constant.getNumber());
      case Long number when unsigned -> json.writeNumber(Long.toUnsignedString(number));
      case Long number -> json.writeNumber(number.longValue());
      case Integer number -> json.writeNumber(unsigned ? Integer.toUnsignedLong(number) : number);
      default -> throw new IllegalStateException("no such field in etcd's messages: " + field);
    }
  }

  private static String capitalized(String name) {
    return Character.toUpperCase(name.charAt(0)) + name.substring(1);
  }
}
