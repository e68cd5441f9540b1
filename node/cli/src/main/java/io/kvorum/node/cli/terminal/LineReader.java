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

  /// The next line without its newline, or null if the input ends before a newline.
  public @Nullable String next() throws IOException {
    var line = new ByteArrayOutputStream();
    for (int c = input.read(); c >= 0; c = input.read()) {
      if (c == '\n') {
        return line.toString(StandardCharsets.ISO_8859_1);
      }
      line.write(c);
    }
    return null;
  }
}
