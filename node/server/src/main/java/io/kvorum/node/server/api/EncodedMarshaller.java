package io.kvorum.node.server.api;

import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/// Lets a gRPC method send an [EncodedResponse] in place of a protobuf message.
public final class EncodedMarshaller<R extends EncodedResponse>
    implements MethodDescriptor.Marshaller<R> {

  private EncodedMarshaller() {}

  /// Returns the same method with encoded responses.
  public static <Q, R extends EncodedResponse> MethodDescriptor<Q, R> forMethod(
      MethodDescriptor<Q, ?> method) {
    return method.toBuilder(method.getRequestMarshaller(), new EncodedMarshaller<R>()).build();
  }

  /// Returns a copy of all bytes of a response.
  public static ByteString bytesOf(EncodedResponse response) {
    var out = ByteString.newOutput(response.size());
    try {
      response.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot copy a response", e);
    }
    return out.toByteString();
  }

  @Override
  public InputStream stream(R response) {
    return new Source(response);
  }

  @Override
  public R parse(InputStream bytes) {
    throw new UnsupportedOperationException("responses are written here, not read");
  }

  /// The bytes of a response. gRPC drains a stream that is [Drainable], and never reads it.
  private static final class Source extends InputStream implements Drainable, KnownLength {
    private final EncodedResponse response;
    private final int size;

    Source(EncodedResponse response) {
      this.response = response;
      this.size = response.size();
    }

    @Override
    public int available() {
      return size;
    }

    @Override
    public int drainTo(OutputStream out) throws IOException {
      response.writeTo(out);
      return size;
    }

    @Override
    public int read() {
      return read(new byte[1], 0, 1);
    }

    @Override
    public int read(byte[] into, int offset, int length) {
      throw new UnsupportedOperationException("a response is drained, not read");
    }
  }
}
