package io.kvorum.node.ctl.console;

import java.io.InputStream;
import java.util.Map;

/// Where a command line reads and writes: the process's streams and environment, or a test's.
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
