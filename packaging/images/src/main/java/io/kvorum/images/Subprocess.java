package io.kvorum.images;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Runs a program and waits for it to exit.
final class Subprocess {

  private Subprocess() {}

  /// Returns the program's combined output.
  ///
  /// @param task what the program does, worded to follow "cannot" in an error message
  static String run(String task, List<String> words) throws IOException {
    var builder = new ProcessBuilder(words).redirectErrorStream(true);
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process = builder.start();
    process.getOutputStream().close();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.onExit().join().exitValue() != 0) {
      throw new ImageBuildException("cannot " + task + ":\n" + output.strip());
    }
    return output;
  }
}
