package io.kvorum.node.proxy.grpc;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;

/// A serialized message that the proxy has not parsed. Many clients can share its bytes, each with
/// a different part inserted.
///
/// @param cut where that part begins
/// @param replacement replaces the bytes from `cut` to `rest`
@SuppressWarnings("ArrayRecordComponent") // shared, and never modified
record RawMessage(byte[] bytes, int cut, byte[] replacement, int rest) {

  static final byte[] NOTHING = {};

  /// The marshaller for unparsed messages.
  static final MethodDescriptor.Marshaller<RawMessage> MARSHALLER = new Marshaller();

  static RawMessage of(byte[] bytes) {
    return new RawMessage(bytes, bytes.length, NOTHING, bytes.length);
  }

  int length() {
    return cut + replacement.length + bytes.length - rest;
  }

  private static final class Marshaller implements MethodDescriptor.Marshaller<RawMessage> {
    @Override
    public InputStream stream(RawMessage raw) {
      return new Stream(raw);
    }

    @Override
    public RawMessage parse(InputStream stream) {
      try {
        if (!(stream instanceof KnownLength)) {
          return of(stream.readAllBytes());
        }
        byte[] bytes = new byte[stream.available()];
        stream.readNBytes(bytes, 0, bytes.length);
        return of(bytes);
      } catch (IOException e) {
        throw new UncheckedIOException("reading from memory failed", e);
      }
    }
  }

  /// The stream that gRPC reads a message from. It can also be drained in one call.
  private static final class Stream extends InputStream implements KnownLength, Drainable {
    private final RawMessage raw;
    private final InputStream parts;
    private int left;

    Stream(RawMessage raw) {
      this.raw = raw;
      this.left = raw.length();
      this.parts =
          new SequenceInputStream(
              new SequenceInputStream(
                  new ByteArrayInputStream(raw.bytes, 0, raw.cut),
                  new ByteArrayInputStream(raw.replacement)),
              new ByteArrayInputStream(raw.bytes, raw.rest, raw.bytes.length - raw.rest));
    }

    @Override
    public int available() {
      return left;
    }

    @Override
    public int read() throws IOException {
      int next = parts.read();
      left -= next >= 0 ? 1 : 0;
      return next;
    }

    @Override
    public int read(byte[] into, int at, int length) throws IOException {
      int read = parts.read(into, at, length);
      left -= Math.max(0, read);
      return read;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      target.write(raw.bytes, 0, raw.cut);
      target.write(raw.replacement);
      target.write(raw.bytes, raw.rest, raw.bytes.length - raw.rest);
      left = 0;
      return raw.length();
    }
  }
}
