package io.kvorum.node.server.http.gateway;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.ParsedSize;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Parses messages by protobuf's JSON mapping: fields by proto or JSON name, 64-bit numbers as
/// strings or numbers, enums by name or number, bytes in standard or URL-safe base64. Unknown
/// fields are skipped, and not kept in memory.
final class MessageReader {

  /// Longer than any valid number, in any notation.
  private static final int MAX_NUMBER_LENGTH = 40;

  private static final BigInteger TWO_TO_64 = BigInteger.ONE.shiftLeft(64);

  /// The fields of each message type, by proto name and by JSON name.
  private static final Map<Descriptor, Map<String, FieldDescriptor>> FIELDS =
      new ConcurrentHashMap<>();

  /// Far more than nested transactions need; each level costs a frame of the stack.
  private static final int MAX_DEPTH = 100;

  /// Jackson would otherwise remember the field names of all requests, also the unknown ones.
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
          .build();

  /// A method that reads a value starts at its first token, and ends at its last.
  private final JsonParser json;

  private final int length;
  private final Machine machine;
  private final long maxObjectBytes;
  private long objectBytes;

  private MessageReader(JsonParser json, int length, Machine machine) {
    this.machine = machine;
    this.maxObjectBytes = machine.requests().aloneBytes();
    this.json = json;
    this.length = length;
  }

  /// Parses a message of the prototype's type.
  static <M extends Message> M read(byte[] bytes, M prototype, Machine machine)
      throws MalformedBodyException {
    Message.Builder builder = prototype.newBuilderForType();
    CharBuffer text = decoded(bytes);
    try (JsonParser json = JSON.createParser(text.array(), 0, text.limit())) {
      new MessageReader(json, text.limit(), machine).document(builder);
    } catch (IOException _) {
      throw Invariant.unreachable("a parser of an array opens and closes without I/O");
    }
    @SuppressWarnings("unchecked") // a builder builds what its prototype is
    M message = (M) builder.build();
    return message;
  }

  /// Given bytes, Jackson would guess their encoding and accept invalid UTF-8.
  private static CharBuffer decoded(byte[] bytes) throws MalformedBodyException {
    ByteBuffer input = ByteBuffer.wrap(bytes);
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(input);
    } catch (CharacterCodingException notUtf8) {
      throw new MalformedBodyException("invalid JSON at byte " + input.position() + ": not UTF-8");
    }
  }

  /// Jackson's own messages advise on its settings, which a client cannot change.
  private void document(Message.Builder builder) throws MalformedBodyException {
    try {
      json.nextToken();
      message(builder);
    } catch (StreamConstraintsException tooLarge) {
      boolean deep = json.getParsingContext().getNestingDepth() > MAX_DEPTH;
      throw malformed(deep ? "nested too deeply" : "a name or value is too long");
    } catch (IOException syntax) {
      long at = Math.min(length, json.currentLocation().getCharOffset());
      boolean ended = String.valueOf(syntax.getMessage()).startsWith("Unexpected end-of-input");
      throw malformed(at, ended ? "unexpected end" : "syntax error");
    }
  }

  private static Map<String, FieldDescriptor> fields(Descriptor message) {
    return FIELDS.computeIfAbsent(
        message,
        _ -> {
          var fields = new HashMap<String, FieldDescriptor>();
          for (FieldDescriptor field : message.getFields()) {
            fields.put(field.getName(), field);
            fields.put(field.getJsonName(), field);
          }
          return fields;
        });
  }

  private void message(Message.Builder builder) throws IOException, MalformedBodyException {
    Map<String, FieldDescriptor> fields = fields(builder.getDescriptorForType());
    var seen = new HashSet<FieldDescriptor>();
    expect(JsonToken.START_OBJECT);
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String name = json.currentName();
      JsonToken first = json.nextToken();
      FieldDescriptor field = fields.get(name);
      if (field == null || first == JsonToken.VALUE_NULL) {
        json.skipChildren();
      } else if (!seen.add(field) || isSecondOfOneof(builder, field)) {
        throw malformed("the field " + name + " is given twice");
      } else {
        field(builder, field);
      }
    }
  }

  private static boolean isSecondOfOneof(Message.Builder builder, FieldDescriptor field) {
    var oneof = field.getRealContainingOneof();
    return oneof != null && builder.hasOneof(oneof);
  }

  private void field(Message.Builder builder, FieldDescriptor field)
      throws IOException, MalformedBodyException {
    if (!field.isRepeated()) {
      builder.setField(field, value(builder, field));
      return;
    }
    expect(JsonToken.START_ARRAY);
    while (json.nextToken() != JsonToken.END_ARRAY) {
      builder.addRepeatedField(field, value(builder, field));
    }
  }

  private Object value(Message.Builder builder, FieldDescriptor field)
      throws IOException, MalformedBodyException {
    return switch (field.getType()) {
      case MESSAGE -> {
        objectBytes += ParsedSize.MESSAGE_BYTES;
        if (objectBytes > maxObjectBytes) {
          machine
              .protections()
              .record(Protection.REQUEST_SIZE, null, "a request has too many fields");
          throw new MalformedBodyException(ApiError.REQUEST_TOO_LARGE.text());
        }
        Message.Builder inner = builder.newBuilderForField(field);
        message(inner);
        yield inner.build();
      }
      case STRING -> {
        String text = string(field);
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
          throw malformed("half a surrogate pair in the field " + field.getName());
        }
        yield text;
      }
      case BYTES -> bytes(field);
      case BOOL -> {
        if (!json.currentToken().isBoolean()) {
          throw invalid(field);
        }
        yield json.getBooleanValue();
      }
      case ENUM -> enumValue(field);
      case INT64 -> whole(field, Long.MIN_VALUE, Long.MAX_VALUE);
      case UINT64 -> unsigned(field);
      case INT32 -> (int) whole(field, Integer.MIN_VALUE, Integer.MAX_VALUE);
      case UINT32 -> (int) whole(field, 0, 0xFFFF_FFFFL);
      case DOUBLE, FLOAT, FIXED64, FIXED32, SFIXED32, SFIXED64, SINT32, SINT64, GROUP ->
          throw Invariant.unreachable("no message of the API has a field of this type");
    };
  }

  private String string(FieldDescriptor field) throws IOException, MalformedBodyException {
    if (!json.hasToken(JsonToken.VALUE_STRING)) {
      throw invalid(field);
    }
    return json.getText();
  }

  private ByteString bytes(FieldDescriptor field) throws IOException, MalformedBodyException {
    if (json.hasToken(JsonToken.START_ARRAY)) {
      return byteArray(field);
    }
    // Many encoders wrap their lines, and Go's decoder skips the line breaks.
    String text = string(field).replace("\n", "").replace("\r", "");
    boolean urlSafe = text.indexOf('-') >= 0 || text.indexOf('_') >= 0;
    try {
      return UnsafeByteOperations.unsafeWrap(
          (urlSafe ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(text));
    } catch (IllegalArgumentException notBase64) {
      throw malformed("the field " + field.getName() + " is not base64");
    }
  }

  /// Reads bytes as an array of numbers, which is how some JSON libraries write them.
  private ByteString byteArray(FieldDescriptor field) throws IOException, MalformedBodyException {
    ByteString.Output bytes = ByteString.newOutput();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      if (!json.currentToken().isNumeric()) {
        throw invalid(field);
      }
      bytes.write((int) whole(field, 0, 0xFF));
    }
    return bytes.toByteString();
  }

  private EnumValueDescriptor enumValue(FieldDescriptor field)
      throws IOException, MalformedBodyException {
    if (json.currentToken().isNumeric()) {
      return field
          .getEnumType()
          .findValueByNumberCreatingIfUnknown(
              (int) whole(field, Integer.MIN_VALUE, Integer.MAX_VALUE));
    }
    EnumValueDescriptor value = field.getEnumType().findValueByName(string(field));
    if (value == null) {
      throw invalid(field);
    }
    return value;
  }

  private long whole(FieldDescriptor field, long min, long max)
      throws IOException, MalformedBodyException {
    BigInteger number = number(field);
    if (number.compareTo(BigInteger.valueOf(min)) < 0
        || number.compareTo(BigInteger.valueOf(max)) > 0) {
      throw invalid(field);
    }
    return number.longValue();
  }

  private long unsigned(FieldDescriptor field) throws IOException, MalformedBodyException {
    BigInteger number = number(field);
    if (number.signum() < 0 || number.compareTo(TWO_TO_64) >= 0) {
      throw invalid(field);
    }
    return number.longValue();
  }

  private BigInteger number(FieldDescriptor field) throws IOException, MalformedBodyException {
    String text = json.currentToken().isNumeric() ? json.getText() : string(field);
    try {
      BigDecimal number = new BigDecimal(text.length() > MAX_NUMBER_LENGTH ? "" : text);
      // Too large for 64 bits, or a fraction. Expanding such an exponent can take minutes.
      if (Math.abs((long) number.scale()) > MAX_NUMBER_LENGTH) {
        throw invalid(field);
      }
      return number.toBigIntegerExact();
    } catch (ArithmeticException | NumberFormatException notWhole) {
      throw invalid(field);
    }
  }

  private MalformedBodyException invalid(FieldDescriptor field) {
    return malformed("invalid value for the field " + field.getName());
  }

  private void expect(JsonToken bracket) throws MalformedBodyException {
    if (!json.hasToken(bracket)) {
      throw malformed("expected " + bracket.asString());
    }
  }

  private MalformedBodyException malformed(String what) {
    return malformed(Math.max(0, json.currentTokenLocation().getCharOffset()), what);
  }

  private static MalformedBodyException malformed(long offset, String what) {
    return new MalformedBodyException("invalid JSON at character " + offset + ": " + what);
  }
}
