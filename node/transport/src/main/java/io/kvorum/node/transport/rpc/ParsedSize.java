package io.kvorum.node.transport.rpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.InputStream;

/// Estimates the objects that parsing a request would create. Two bytes can become hundreds.
public final class ParsedSize {
  /// The memory of one parsed message. An operation of a transaction is two messages.
  public static final int MESSAGE_BYTES = 64;

  private static final int BUFFER_BYTES = 128;

  /// Protobuf's own limit.
  private static final int MAX_DEPTH = 100;

  private ParsedSize() {}

  /// Returns the objects' bytes, without keys and values. It resets the stream, which is in memory.
  static long of(Descriptor type, InputStream request) throws IOException {
    int length = request.available();
    request.mark(length);
    try {
      return ofFields(type, CodedInputStream.newInstance(request, BUFFER_BYTES), 0);
    } catch (IOException _) {
      return (long) length * MESSAGE_BYTES;
    } finally {
      request.reset();
    }
  }

  private static long ofFields(Descriptor type, CodedInputStream in, int depth) throws IOException {
    long bytes = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int wireType = WireFormat.getTagWireType(tag);
      if (wireType == WireFormat.WIRETYPE_START_GROUP || depth > MAX_DEPTH) {
        throw new IOException("no request is nested like this");
      }
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      boolean isKnown = field != null && field.getLiteType().getWireType() == wireType;
      if (field != null && isKnown && field.getType() == FieldDescriptor.Type.MESSAGE) {
        int outer = in.pushLimit(in.readRawVarint32());
        bytes += MESSAGE_BYTES + ofFields(field.getMessageType(), in, depth + 1);
        in.popLimit(outer);
      } else if (field != null
          && field.isPackable()
          && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        int length = in.readRawVarint32();
        in.skipRawBytes(length);
        long elements =
            field.getType() == FieldDescriptor.Type.FIXED64 ? length / Long.BYTES : length;
        bytes += elements * MESSAGE_BYTES;
      } else {
        bytes += field == null || !isKnown || field.isRepeated() ? MESSAGE_BYTES : 0;
        boolean _ = in.skipField(tag);
      }
    }
    return bytes;
  }
}
