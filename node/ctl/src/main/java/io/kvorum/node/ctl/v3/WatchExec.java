package io.kvorum.node.ctl.v3;

import io.kvorum.node.cli.terminal.ChildProcess;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.mvcc.Event;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Runs the user's command for one watch event.
final class WatchExec {

  private WatchExec() {}

  /// Waits for the command. If it fails, the watch ends.
  static void run(List<String> command, long revision, Event event, Console console)
      throws ClientFailure, IOException {
    var environment =
        Map.of(
            "ETCD_WATCH_REVISION",
            Long.toString(revision),
            "ETCD_WATCH_EVENT_TYPE",
            GoText.quote(event.getType().name()),
            "ETCD_WATCH_KEY",
            GoText.quote(event.getKv().getKey()),
            "ETCD_WATCH_VALUE",
            GoText.quote(event.getKv().getValue()));
    int exitCode;
    try {
      exitCode = ChildProcess.run(command, environment, console);
    } catch (ChildProcess.CannotStart e) {
      String name = GoText.quote(command.getFirst());
      throw failed(command, "exec: " + name + ": executable file not found in $PATH", console);
    }
    if (exitCode != 0) {
      throw failed(command, "exit status " + exitCode, console);
    }
  }

  private static ClientFailure failed(List<String> command, String why, Console console)
      throws ConsoleOutput.Closed {
    String words = command.stream().map(GoText::quote).collect(Collectors.joining(" "));
    console.errors().line("command [" + words + "] error (" + why + ")");
    return ClientFailure.error("");
  }
}
