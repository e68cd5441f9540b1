package io.kvorum.images;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Runs another program to its end.
final class Subprocess {

  private Subprocess() {}

  /// What it printed on both streams.
  ///
  /// @param task what the program is run for, as it follows the word "cannot"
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
