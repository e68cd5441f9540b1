package io.kvorum.node.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import io.kvorum.node.core.invariant.Invariant;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Writes messages as JSON in etcd's format: proto field names, zero values omitted, 64-bit numbers
/// as strings, enums by name, bytes in base64.
final class MessageWriter {

  /// A long text is written to buffers of this size, so that it is never copied to grow.
  private static final int CHUNK_BYTES = 256 << 10;

  private static final int SPARE_BYTES = 1 << 10;

  private final ByteBufAllocator allocator;
  private final List<ByteBuf> chunks = new ArrayList<>(1);
  private ByteBuf out = Unpooled.EMPTY_BUFFER;

  private final Fields top = new Fields();

  MessageWriter(ByteBufAllocator allocator) {
    this.allocator = allocator;
  }

  /// Writes the message that the parts make up. The caller releases the buffer.
  ///
  /// @param parts a field is in one of them, or is repeated in consecutive ones
  /// @param isLine whether it is wrapped as one line of a stream
  static ByteBuf write(
      Stream<? extends Message> parts, boolean isLine, ByteBufAllocator allocator) {
    return new MessageWriter(allocator)
        .text(isLine ? "{\"result\":{" : "{", parts, isLine ? "}}\n" : "}");
  }

  /// Writes the next part of a message. The caller releases the buffer.
  ByteBuf next(Message part, boolean isLast) {
    return text(top.last == null ? "{" : "", Stream.of(part), isLast ? "}" : null);
  }

  /// @param end null if more parts follow
  private ByteBuf text(String start, Stream<? extends Message> parts, @Nullable String end) {
    out = allocator.ioBuffer();
    ascii(start);
    parts.forEachOrdered(top::add);
    if (end != null) {
      top.end(end);
    }
    chunks.add(out);
    ByteBuf text = Unpooled.wrappedBuffer(Integer.MAX_VALUE, chunks.toArray(ByteBuf[]::new));
    chunks.clear();
    return text;
  }

  /// One JSON object.
  private final class Fields {
    private @Nullable FieldDescriptor last;

    void add(MessageOrBuilder part) {
      part.getAllFields()
          .forEach((field, value) -> {
            for (Object each : field.isRepeated() ? (List<?>) value : List.of(value)) {
              if (field.equals(last)) {
                ascii(",");
              } else {
                ascii(last == null ? "\"" : last.isRepeated() ? "],\"" : ",\"");
                ascii(field.getName());
                ascii(field.isRepeated() ? "\":[" : "\":");
                last = field;
              }
              value(field, each);
            }
          });
    }

    void end(String text) {
      ascii(last != null && last.isRepeated() ? "]" + text : text);
    }
  }

  private void message(MessageOrBuilder message) {
    ascii("{");
    var fields = new Fields();
    fields.add(message);
    fields.end("}");
  }

  private void value(FieldDescriptor field, Object value) {
    switch (field.getType()) {
      case MESSAGE -> message((Message) value);
      case STRING -> out.writeCharSequence(JsonText.quote((String) value), StandardCharsets.UTF_8);
      case BYTES -> bytes((ByteString) value);
      case BOOL, INT32 -> ascii(value.toString());
      case UINT32 -> ascii(Integer.toUnsignedString((int) value));
      case INT64 -> number(value.toString());
      case UINT64 -> number(Long.toUnsignedString((long) value));
      case ENUM -> enumValue((EnumValueDescriptor) value);
      case DOUBLE, FLOAT, FIXED64, FIXED32, SFIXED32, SFIXED64, SINT32, SINT64, GROUP ->
          throw Invariant.unreachable("no message of the API has a field of this type");
    }
  }

  private void bytes(ByteString bytes) {
    ByteBuffer encoded = Base64.getEncoder().encode(bytes.asReadOnlyByteBuffer());
    ascii("\"");
    write(encoded);
    ascii("\"");
  }

  private void number(String digits) {
    ascii("\"");
    ascii(digits);
    ascii("\"");
  }

  /// An enum value that this version does not know is written as a number.
  private void enumValue(EnumValueDescriptor value) {
    if (value.getIndex() < 0) {
      ascii(Integer.toString(value.getNumber()));
    } else {
      number(value.getName());
    }
  }

  private void ascii(String text) {
    out.writeCharSequence(text, StandardCharsets.US_ASCII);
  }

  /// Every key-value comes by here, and what follows it fits in the spare bytes of a chunk.
  private void write(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (out.writerIndex() >= CHUNK_BYTES - SPARE_BYTES) {
        chunks.add(out);
        out = allocator.ioBuffer(CHUNK_BYTES);
      }
      int some = Math.min(bytes.remaining(), CHUNK_BYTES - SPARE_BYTES - out.writerIndex());
      out.writeBytes(bytes.array(), bytes.arrayOffset() + bytes.position(), some);
      bytes.position(bytes.position() + some);
    }
  }
}
