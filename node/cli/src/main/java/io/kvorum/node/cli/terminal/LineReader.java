package io.kvorum.node.cli.terminal;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Reads lines as raw text, one character per byte, without reading ahead.
public final class LineReader {

  private final InputStream input;

  public LineReader(InputStream input) {
    this.input = input;
  }

  /// The next line without its newline, or null if the input ends before a newline. etcdctl does
  /// not run such a line of a script, which may have been cut off.
  public @Nullable String next() throws IOException {
    String line = new String(nextBytes(), StandardCharsets.ISO_8859_1);
    return line.endsWith("\n") ? line.substring(0, line.length() - 1) : null;
  }

  /// The bytes up to and including the next newline, or up to the end of the input.
  byte[] nextBytes() throws IOException {
    var line = new ByteArrayOutputStream();
    for (int c = input.read(); c >= 0; c = input.read()) {
      line.write(c);
      if (c == '\n') {
        break;
      }
    }
    return line.toByteArray();
  }
}
