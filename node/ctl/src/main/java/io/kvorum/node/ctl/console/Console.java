package io.kvorum.node.ctl.console;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;

/// The standard streams and the environment of the process, or of a test.
///
/// Values of the environment are raw text, one character per byte.
public record Console(
    InputStream input,
    ConsoleOutput output,
    ConsoleOutput errors,
    Map<String, String> environment) {

  public Console {
    environment = Map.copyOf(environment);
  }

  /// For a program that uses the client but not its output.
  public static Console silent() {
    var nowhere = new ConsoleOutput(OutputStream.nullOutputStream());
    return new Console(InputStream.nullInputStream(), nowhere, nowhere, Map.of());
  }
}
