package io.kvorum.node.ctl.v2;

import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.client.compat.ClientFailure;
import java.io.IOException;
import java.util.List;

/// A command of API v2: its name, help text, flags and action.
record V2Subcommand(
    String path, String arguments, String summary, List<FlagSpec> flags, Action action) {

  V2Subcommand {
    flags = List.copyOf(flags);
  }

  /// Defines a command, as [Subcommand#of] does.
  static V2Subcommand of(String usage, String summary, Action action, FlagSpec... flags) {
    int end = Subcommand.pathLength(usage);
    return new V2Subcommand(
        usage.substring(0, end), usage.substring(end).strip(), summary, List.of(flags), action);
  }

  /// The implementation of a command. A failure ends it with a message and an exit code.
  @FunctionalInterface
  interface Action {
    void run(V2Invocation invocation) throws ClientFailure, IOException;
  }
}
