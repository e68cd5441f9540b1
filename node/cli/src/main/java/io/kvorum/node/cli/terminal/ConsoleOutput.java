package io.kvorum.node.cli.terminal;

import com.google.protobuf.ByteString;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/// A buffered stream of text and raw bytes. Flush it before blocking.
///
/// A pipe or a file gets every byte as it is. A terminal gets [TerminalText].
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
  private final boolean isTerminal;

  public ConsoleOutput(OutputStream stream) {
    this(stream, false);
  }

  public ConsoleOutput(OutputStream stream, boolean isTerminal) {
    this.stream = new BufferedOutputStream(stream, BUFFER_BYTES);
    this.isTerminal = isTerminal;
  }

  public synchronized void text(String text) throws Closed {
    bytes(text.getBytes(StandardCharsets.UTF_8));
  }

  public synchronized void line(String text) throws Closed {
    text(text);
    text("\n");
  }

  /// Prints a key or a name as a line. On a terminal, a newline in it cannot pose as a further one.
  public synchronized void singleLine(ByteString bytes) throws Closed {
    if (isTerminal) {
      text(TerminalText.escape(bytes).replace("\n", "\\x0a"));
    } else {
      bytes(bytes);
    }
    text("\n");
  }

  public synchronized void bytes(byte[] bytes) throws Closed {
    bytes(ByteString.copyFrom(bytes));
  }

  public synchronized void bytes(ByteString bytes) throws Closed {
    verbatim(isTerminal ? ByteString.copyFromUtf8(TerminalText.escape(bytes)) : bytes);
  }

  /// Prints the output of the user's own command, which may control the terminal.
  synchronized void verbatim(ByteString bytes) throws Closed {
    try {
      bytes.writeTo(stream);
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
}
