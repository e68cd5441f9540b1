package io.kvorum.node.cli.terminal;

import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.net.text.PasswordText;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/// Reads passwords, without echo on a terminal.
public final class PasswordPrompt {

  private static final Pattern BLANKS = Pattern.compile("\\p{IsWhite_Space}+");

  private PasswordPrompt() {}

  public static String password(Console console) throws ClientFailure, ConsoleOutput.Closed {
    return secret(console, "Password: ");
  }

  /// Prints the question and reads one line without the blanks around it, as etcdctl does.
  @SuppressWarnings("SystemConsoleNull") // it is null when the streams are no terminal
  public static String secret(Console console, String question)
      throws ClientFailure, ConsoleOutput.Closed {
    java.io.Console terminal = HiddenTyping.IS_SUPPORTED ? null : System.console();
    if (terminal != null) {
      console.output().flush();
      char[] typed = terminal.readPassword("%s", question);
      return typed == null ? "" : new String(typed).strip();
    }
    byte[] line;
    // The echo is off before the question shows, because a program may answer at once.
    try (var _ = HiddenTyping.on(console.input())) {
      console.output().text(question);
      console.output().flush();
      line = new LineReader(console.input()).nextBytes();
    } catch (ConsoleOutput.Closed e) {
      throw e;
    } catch (IOException e) {
      throw ClientFailure.of(ExitStatus.IO, "cannot read the password: " + e.getMessage());
    }
    if (!question.isEmpty()) {
      console.output().line("");
    }
    return decode(line).strip();
  }

  /// Reads a line with one word, as etcdctl does with `--interactive=false`.
  public static String word(Console console) throws ClientFailure, ConsoleOutput.Closed {
    List<String> words =
        BLANKS.splitAsStream(secret(console, "")).filter(word -> !word.isEmpty()).toList();
    if (words.size() > 1) {
      throw ClientFailure.badArguments(
          "the password has several words, of which etcdctl would silently take the first;"
              + " for a password with blanks, leave out --interactive=false and give it twice");
    }
    return words.isEmpty() ? "" : words.getFirst();
  }

  private static String decode(byte[] line) throws ClientFailure {
    try {
      return PasswordText.of(line);
    } catch (IllegalArgumentException e) {
      throw ClientFailure.badArguments(String.valueOf(e.getMessage()));
    }
  }
}
