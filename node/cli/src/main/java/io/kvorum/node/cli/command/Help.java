package io.kvorum.node.cli.command;

import io.kvorum.node.cli.flags.FlagSpec;
import java.util.List;

/// Renders `--help`: the overview, a command group, or one command.
public final class Help {

  private static final String PROGRAM = CommandParser.PROGRAM;

  private static final int FLAG_WIDTH = 32;
  private static final int COMMAND_WIDTH = 28;

  private Help() {}

  /// The help for a command or group. An empty path gives the overview.
  public static String on(String path, List<Subcommand.Group> groups) {
    return groups.stream()
        .flatMap(group -> group.commands().stream())
        .filter(command -> command.path().equals(path))
        .findFirst()
        .map(Help::command)
        .orElseGet(() -> overview(path, groups));
  }

  private static String overview(String path, List<Subcommand.Group> groups) {
    var text = new StringBuilder();
    if (path.isEmpty()) {
      text.append("Command-line client for Kvorum and etcd, compatible with etcdctl.\n\n");
    }
    text.append("Usage: ").append(PROGRAM).append(path.isEmpty() ? "" : " " + path);
    text.append(" <command> [flags] [arguments]\n");
    for (Subcommand.Group group : groups) {
      List<Subcommand> shown =
          group.commands().stream()
              .filter(command -> path.isEmpty() || command.path().startsWith(path + " "))
              .toList();
      if (shown.isEmpty()) {
        continue;
      }
      text.append('\n').append(group.title()).append('\n');
      for (Subcommand command : shown) {
        String words = (command.path() + " " + command.arguments()).strip();
        text.append("  ").append(column(words, COMMAND_WIDTH)).append(command.summary());
        text.append('\n');
      }
    }
    appendGlobals(text);
    text.append(
        """

        Exit codes: 0 success, 1 request failed, 2 no connection, 3 invalid input,
        4 unsupported format or option, 5 interrupted or watch canceled, 6 I/O error,
        128 bad arguments.
        Run '%s <command> --help' for details of a command.
        """
            .formatted(PROGRAM));
    return text.toString();
  }

  private static String command(Subcommand command) {
    var text = new StringBuilder();
    text.append(command.path()).append(": ").append(command.summary()).append("\n\n");
    text.append("Usage: ").append(command.path().equals("discovery") ? "kvorum" : PROGRAM);
    text.append(' ').append(command.path()).append(" [flags]");
    text.append(command.arguments().isEmpty() ? "" : " " + command.arguments()).append('\n');
    if (!command.details().isEmpty()) {
      text.append('\n').append(command.details()).append('\n');
    }
    if (!command.flags().isEmpty()) {
      text.append("\nFlags\n");
      command.flags().forEach(flag -> append(text, flag));
    }
    appendGlobals(text);
    return text.toString();
  }

  private static void appendGlobals(StringBuilder text) {
    text.append("\nGlobal flags (also read from the environment, such as ETCDCTL_ENDPOINTS)\n");
    GlobalFlags.ALL.forEach(flag -> append(text, flag));
  }

  private static void append(StringBuilder text, FlagSpec flag) {
    text.append("  ").append(column(flag.synopsis(), FLAG_WIDTH)).append(flag.help());
    boolean plainDefault =
        flag.fallback().isEmpty() || flag.fallback().equals("0") || flag.fallback().equals("false");
    text.append(plainDefault ? "" : " (default " + flag.fallback() + ")").append('\n');
  }

  public static String column(String text, int width) {
    return text + " ".repeat(Math.max(2, width - text.length()));
  }
}
