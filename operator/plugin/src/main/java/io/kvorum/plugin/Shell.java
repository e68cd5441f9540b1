package io.kvorum.plugin;

import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// What a command gets from the shell that has started it.
///
/// @param directory the working directory
/// @param terminal what the user types; null in a script or a pipe
record Shell(Path directory, @Nullable BufferedReader terminal) {

  static Shell ofProcess() {
    return new Shell(
        Path.of(""),
        Optional.ofNullable(System.console())
            .filter(Console::isTerminal)
            .map(console -> new BufferedReader(console.reader()))
            .orElse(null));
  }

  /// Asks a question, and returns whether the answer is yes.
  boolean confirms(PrintWriter out, String question) throws IOException {
    out.print(question + " [y/N] ");
    out.flush();
    String answer = terminal == null ? null : terminal.readLine();
    return answer != null && answer.strip().matches("(?i)y|yes");
  }
}
