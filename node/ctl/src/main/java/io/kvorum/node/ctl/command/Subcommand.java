package io.kvorum.node.ctl.command;

import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import java.io.IOException;
import java.util.List;

/// One command: its words, what it takes, what its help says, and what it does.
///
/// `path` is `put` or `member list`; `arguments` are shown in the help as `KEY [END]`.
public record Subcommand(
    String path,
    String arguments,
    String summary,
    String details,
    List<FlagSpec> flags,
    Action action) {

  public Subcommand {
    flags = List.copyOf(flags);
  }

  /// What a command does. Failures end it with a line and an exit code.
  @FunctionalInterface
  public interface Action {
    void run(Invocation invocation) throws CtlFailure, IOException;
  }
}
