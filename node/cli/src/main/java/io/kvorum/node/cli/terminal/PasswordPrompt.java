package io.kvorum.node.cli.terminal;

import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/// Reads passwords, without echo on a terminal.
public final class PasswordPrompt {

  private PasswordPrompt() {}

  public static String password(Console console) throws ClientFailure, ConsoleOutput.Closed {
    return secret(console, "Password: ");
  }

  /// Prints the question and reads one line.
  @SuppressWarnings("SystemConsoleNull") // it is null when the streams are no terminal
  public static String secret(Console console, String question)
      throws ClientFailure, ConsoleOutput.Closed {
    console.output().text(question);
    console.output().flush();
    java.io.Console terminal = System.console();
    if (terminal != null && terminal.isTerminal()) {
      char[] typed = terminal.readPassword();
      return typed == null ? "" : new String(typed);
    }
    try {
      String line = new LineReader(console.input()).next();
      if (!question.isEmpty()) {
        console.output().line("");
      }
      return line == null
          ? ""
          : new String(line.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw ClientFailure.of(ExitStatus.IO, "cannot read the password: " + e.getMessage());
    }
  }
}
