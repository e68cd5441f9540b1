package io.kvorum.node.server.api.watch;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.server.api.EncodedMarshaller;
import io.kvorum.node.server.api.EncodedResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.stream.Stream;

/// A `WatchResponse` whose events are shared with other responses. Events are the last field, so
/// the bytes are the same as protobuf would write.
///
/// @param head all other fields
record WatchMessage(WatchResponse head, List<EncodedEvent> events) implements EncodedResponse {

  /// Small events are gathered in a buffer, because each write to gRPC costs more than their copy.
  private static final int MAX_BUFFER_BYTES = 8 << 10;

  @Override
  public int size() {
    int size = head.getSerializedSize();
    for (EncodedEvent event : events) {
      size = Math.addExact(size, event.size());
    }
    return size;
  }

  @Override
  public void writeTo(OutputStream out) throws IOException {
    var buffered = CodedOutputStream.newInstance(out, bufferBytes());
    head.writeTo(buffered);
    for (EncodedEvent event : events) {
      event.writeTo(buffered);
    }
    buffered.flush();
  }

  private int bufferBytes() {
    int bytes = head.getSerializedSize();
    for (int i = 0; i < events.size() && bytes < MAX_BUFFER_BYTES; i++) {
      bytes += events.get(i).copiedSize();
    }
    return Math.min(bytes, MAX_BUFFER_BYTES);
  }

  @Override
  public Stream<WatchResponse> parts() {
    return Stream.concat(
        Stream.of(head),
        events.stream()
            .map(event ->
                new WatchMessage(WatchResponse.getDefaultInstance(), List.of(event)).decode()));
  }

  /// Parses the whole response.
  WatchResponse decode() {
    try {
      return WatchResponse.parseFrom(EncodedMarshaller.bytesOf(this));
    } catch (InvalidProtocolBufferException e) {
      throw Invariant.unreachable("a response that was encoded here can be parsed: " + e);
    }
  }
}
