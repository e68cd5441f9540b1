package io.kvorum.node.cli.terminal;

import java.io.InputStream;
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
}
