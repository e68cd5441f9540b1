package io.kvorum.node.proxy.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.io.IOException;
import java.io.UncheckedIOException;

/// A member's watch response, both parsed and as bytes. Each client gets the same bytes, with its
/// own watch id inserted after the header.
///
/// @param cut the offset after the header
/// @param rest the offset after the watch ID
@SuppressWarnings("ArrayRecordComponent") // shared, and never modified
record WatchReply(WatchResponse message, byte[] bytes, int cut, int rest) {

  /// The objects of a parsed event with its previous value.
  private static final long EVENT_BYTES = 300;

  static WatchReply of(WatchResponse message) {
    return of(message, message.toByteArray());
  }

  /// @param bytes the serialized message
  static WatchReply of(WatchResponse message, byte[] bytes) {
    try {
      CodedInputStream in = CodedInputStream.newInstance(bytes);
      int cut = 0;
      int rest = 0;
      int fields = 0;
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        int field = WireFormat.getTagFieldNumber(tag);
        in.skipField(tag);
        if (field == WatchResponse.HEADER_FIELD_NUMBER && fields == 0) {
          cut = in.getTotalBytesRead();
          rest = cut;
        } else if (field == WatchResponse.WATCH_ID_FIELD_NUMBER) {
          if (fields > (cut > 0 ? 1 : 0)) {
            // The fields are in an unusual order, so serialize the message again.
            return of(message.toBuilder().build());
          }
          rest = in.getTotalBytesRead();
        }
        fields++;
      }
      return new WatchReply(message, bytes, cut, rest);
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory failed", e);
    }
  }

  long heapBytes() {
    return heapBytes(bytes.length, message.getEventsCount());
  }

  static long heapBytes(long wireBytes, int events) {
    return 2 * wireBytes + EVENT_BYTES * events;
  }

  RawMessage to(byte[] id) {
    return new RawMessage(bytes, cut, id, rest);
  }

  /// Encodes the watch id field. Protobuf omits it for 0.
  static byte[] id(long id) {
    if (id == 0) {
      return RawMessage.NOTHING;
    }
    var bytes =
        new byte[CodedOutputStream.computeInt64Size(WatchResponse.WATCH_ID_FIELD_NUMBER, id)];
    try {
      CodedOutputStream.newInstance(bytes).writeInt64(WatchResponse.WATCH_ID_FIELD_NUMBER, id);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory failed", e);
    }
    return bytes;
  }
}
