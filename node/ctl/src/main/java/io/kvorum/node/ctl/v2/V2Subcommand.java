package io.kvorum.node.ctl.v2;

import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.flags.FlagSpec;
import java.io.IOException;
import java.util.List;

/// One command of API v2: its words, what it takes, what its help says, and what it does.
record V2Subcommand(
    String path, String arguments, String summary, List<FlagSpec> flags, Action action) {

  V2Subcommand {
    flags = List.copyOf(flags);
  }

  /// What a command does. Failures end it with a line and an exit code.
  @FunctionalInterface
  interface Action {
    void run(V2Invocation invocation) throws CtlFailure, IOException;
  }
}
