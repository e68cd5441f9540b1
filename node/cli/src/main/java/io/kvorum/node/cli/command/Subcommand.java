package io.kvorum.node.cli.command;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.client.compat.ClientFailure;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// A command: its name, help text, flags and action.
///
/// @param path its name, such as `put` or `member list`
/// @param arguments its arguments as the help shows them, such as `KEY [END]`
public record Subcommand(
    String path,
    String arguments,
    String summary,
    String details,
    List<FlagSpec> flags,
    Action action) {

  /// The implementation of a command. A failure ends it with a message and an exit code.
  @FunctionalInterface
  public interface Action {
    void run(Invocation invocation) throws ClientFailure, IOException;
  }

  /// Commands that the help lists under one heading.
  public record Group(String title, List<Subcommand> commands) {}

  public Subcommand {
    flags = List.copyOf(flags);
  }

  /// Defines a command.
  ///
  /// @param usage the name in lower case and then the arguments: `member add NAME`
  public static Subcommand of(String usage, String summary, Action action, FlagSpec... flags) {
    int end = pathLength(usage);
    return new Subcommand(
        usage.substring(0, end), usage.substring(end).strip(), summary, "", List.of(flags), action);
  }

  /// The length of the name in `usage`: up to the first word that does not start in lower case.
  public static int pathLength(String usage) {
    int end = usage.indexOf(' ');
    while (end >= 0 && Character.isLowerCase(usage.charAt(end + 1))) {
      end = usage.indexOf(' ', end + 1);
    }
    return end < 0 ? usage.length() : end;
  }

  public Subcommand withDetails(String text) {
    return new Subcommand(path, arguments, summary, text.strip(), flags, action);
  }

  public Subcommand withFlags(List<FlagSpec> more) {
    var all = new ArrayList<>(flags);
    all.addAll(more);
    return new Subcommand(path, arguments, summary, details, all, action);
  }
}
