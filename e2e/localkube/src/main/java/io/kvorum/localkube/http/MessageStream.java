package io.kvorum.localkube.http;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/// A streaming response. The bytes written between two flushes are sent as one message.
abstract class MessageStream extends OutputStream {

  private final OutputStream out;
  private final ByteArrayOutputStream message = new ByteArrayOutputStream();

  MessageStream(OutputStream out) {
    this.out = out;
  }

  abstract void send(OutputStream out, byte[] message) throws IOException;

  /// Marks the end of the response.
  abstract void end(OutputStream out) throws IOException;

  @Override
  public void write(int b) {
    message.write(b);
  }

  @Override
  public void write(byte[] bytes, int from, int length) {
    message.write(bytes, from, length);
  }

  @Override
  public void flush() throws IOException {
    if (message.size() > 0) {
      send(out, message.toByteArray());
      message.reset();
    }
    out.flush();
  }

  @Override
  public void close() throws IOException {
    flush();
    end(out);
    out.flush();
  }
}
