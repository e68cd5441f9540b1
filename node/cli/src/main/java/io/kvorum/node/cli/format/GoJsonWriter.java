package io.kvorum.node.cli.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.core.json.JsonText;
import java.util.Base64;
import java.util.List;

/// Writes JSON the way Go's encoder writes etcd's messages: fields in their declared order, zero
/// values left out, bytes in base64, 64-bit integers and enums as plain numbers.
public final class GoJsonWriter {

  private final ConsoleOutput output;

  /// Whether the next name or item needs a comma before it.
  private boolean follows;

  public GoJsonWriter(ConsoleOutput output) {
    this.output = output;
  }

  public GoJsonWriter begin() throws ConsoleOutput.Closed {
    return raw("{", false);
  }

  public GoJsonWriter end() throws ConsoleOutput.Closed {
    return raw("}", true);
  }

  public GoJsonWriter beginList() throws ConsoleOutput.Closed {
    return raw("[", false);
  }

  public GoJsonWriter endList() throws ConsoleOutput.Closed {
    return raw("]", true);
  }

  /// The name of the next value in an object.
  public GoJsonWriter name(String name) throws ConsoleOutput.Closed {
    return raw((follows ? ",\"" : "\"") + name + "\":", false);
  }

  /// Call this before each value of a list.
  public GoJsonWriter item() throws ConsoleOutput.Closed {
    return raw(follows ? "," : "", false);
  }

  public GoJsonWriter number(long value) throws ConsoleOutput.Closed {
    return raw(Long.toString(value), true);
  }

  GoJsonWriter unsigned(long value) throws ConsoleOutput.Closed {
    return raw(Long.toUnsignedString(value), true);
  }

  public GoJsonWriter bool(boolean value) throws ConsoleOutput.Closed {
    return raw(Boolean.toString(value), true);
  }

  public GoJsonWriter nothing() throws ConsoleOutput.Closed {
    return raw("null", true);
  }

  public GoJsonWriter bytes(ByteString value) throws ConsoleOutput.Closed {
    output.text("\"");
    output.bytes(Base64.getEncoder().encode(value.toByteArray()));
    return raw("\"", true);
  }

  public GoJsonWriter text(String value) throws ConsoleOutput.Closed {
    return raw(JsonText.quote(value), true);
  }

  GoJsonWriter message(Message message) throws ConsoleOutput.Closed {
    return begin().fields(message).end();
  }

  /// Writes a message's fields into the current object.
  GoJsonWriter fields(Message message) throws ConsoleOutput.Closed {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.isRepeated()) {
        list(message, field);
      } else if (field.getRealContainingOneof() != null) {
        if (message.hasField(field)) {
          name(capitalized(field.getRealContainingOneof().getName())).begin();
          name(field.getName()).value(field, message.getField(field)).end();
        }
      } else if (field.hasPresence()
          ? message.hasField(field)
          : !message.getField(field).equals(field.getDefaultValue())) {
        name(field.getName()).value(field, message.getField(field));
      }
    }
    return this;
  }

  private void list(Message message, FieldDescriptor field) throws ConsoleOutput.Closed {
    if (message.getRepeatedFieldCount(field) == 0) {
      return;
    }
    name(field.getName()).beginList();
    for (Object value : (List<?>) message.getField(field)) {
      item().value(field, value);
    }
    endList();
  }

  private GoJsonWriter value(FieldDescriptor field, Object value) throws ConsoleOutput.Closed {
    boolean unsigned =
        field.getType() == FieldDescriptor.Type.UINT64
            || field.getType() == FieldDescriptor.Type.UINT32;
    return switch (value) {
      case Message message -> message(message);
      case ByteString bytes -> bytes(bytes);
      case String text -> text(text);
      case Boolean bool -> bool(bool);
      case EnumValueDescriptor constant -> number(constant.getNumber());
      case Long number -> unsigned ? unsigned(number) : number(number);
      case Integer number -> number(unsigned ? Integer.toUnsignedLong(number) : number);
      default -> throw new IllegalStateException("no such field in etcd's messages: " + field);
    };
  }

  private static String capitalized(String name) {
    return Character.toUpperCase(name.charAt(0)) + name.substring(1);
  }

  private GoJsonWriter raw(String text, boolean nowFollows) throws ConsoleOutput.Closed {
    output.text(text);
    follows = nowFollows;
    return this;
  }
}
