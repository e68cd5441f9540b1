package io.kvorum.node.server.api;

import com.google.protobuf.Message;
import java.io.IOException;
import java.io.OutputStream;
import java.util.stream.Stream;

/// A response that is already in protobuf's wire format, wholly or in part. [EncodedMarshaller]
/// copies it into gRPC's buffers.
public interface EncodedResponse {
  /// The number of bytes that [#writeTo] writes.
  int size();

  void writeTo(OutputStream out) throws IOException;

  /// Parses the response in parts, one at a time. Merged, they are the response.
  Stream<? extends Message> parts();
}
