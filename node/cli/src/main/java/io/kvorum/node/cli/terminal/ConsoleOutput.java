package io.kvorum.node.cli.terminal;

import com.google.protobuf.ByteString;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/// A buffered stream of text and raw bytes. Flush it before blocking.
public final class ConsoleOutput {

  private static final int BUFFER_BYTES = 64 << 10;

  /// The reading end of the stream was closed.
  public static final class Closed extends IOException {
    private static final long serialVersionUID = 1;

    public Closed(IOException cause) {
      super(cause);
    }
  }

  private final OutputStream stream;

  public ConsoleOutput(OutputStream stream) {
    this.stream = new BufferedOutputStream(stream, BUFFER_BYTES);
  }

  public synchronized void text(String text) throws Closed {
    bytes(text.getBytes(StandardCharsets.UTF_8));
  }

  public synchronized void line(String text) throws Closed {
    text(text);
    text("\n");
  }

  public synchronized void bytes(ByteString bytes) throws Closed {
    try {
      bytes.writeTo(stream);
    } catch (IOException e) {
      throw new Closed(e);
    }
  }

  public synchronized void bytes(byte[] bytes) throws Closed {
    try {
      stream.write(bytes);
    } catch (IOException e) {
      throw new Closed(e);
    }
  }

  public synchronized void flush() throws Closed {
    try {
      stream.flush();
    } catch (IOException e) {
      throw new Closed(e);
    }
  }

  /// The buffered stream, for serializers.
  public OutputStream stream() {
    return stream;
  }
}
