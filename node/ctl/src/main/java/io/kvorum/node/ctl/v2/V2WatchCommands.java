package io.kvorum.node.ctl.v2;

import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.terminal.ChildProcess;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.ShutdownSignals;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.ctl.v2.V2Client.Request;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// `watch` and `exec-watch` of API v2.
final class V2WatchCommands {

  private static final FlagSpec AFTER =
      FlagSpec.number("after-index", "start with the first change after this index");
  private static final FlagSpec RECURSIVE =
      FlagSpec.toggle("recursive", "also watch all keys under KEY").withLetter('r');

  static final List<V2Subcommand> ALL =
      List.of(
          V2Subcommand.of(
              "watch KEY",
              "wait for a change and print it",
              V2WatchCommands::watch,
              FlagSpec.toggle("forever", "keep watching until Ctrl-C").withLetter('f'),
              AFTER,
              RECURSIVE),
          V2Subcommand.of(
              "exec-watch KEY -- COMMAND [ARGUMENT...]",
              "run a command for each change",
              V2WatchCommands::execute,
              AFTER,
              RECURSIVE));

  private V2WatchCommands() {}

  /// Handles a change. Returning false ends the watch.
  @FunctionalInterface
  private interface Change {
    boolean of(V2KeyResponse event) throws ClientFailure, IOException;
  }

  private static void follow(V2Invocation invocation, String key, Change change)
      throws ClientFailure, IOException {
    boolean recursive = invocation.flags().on("recursive");
    long after = invocation.flags().number("after-index");
    // Ctrl-C is the normal way to end a watch, so exit with success.
    ShutdownSignals.listen(() -> ShutdownSignals.endWith(ExitStatus.OK));
    try (V2Client client = invocation.client()) {
      boolean more = true;
      while (more) {
        V2KeyResponse event = client.await(Request.key("GET", key, waiting(recursive, after)));
        after = event.node().modifiedIndex();
        more = change.of(event);
        invocation.console().output().flush();
      }
    } finally {
      ShutdownSignals.ignore();
    }
  }

  private static Map<String, String> waiting(boolean recursive, long after) {
    var query = new LinkedHashMap<String, String>();
    query.put("recursive", Boolean.toString(recursive));
    query.put("wait", "true");
    if (after > 0) {
      query.put("waitIndex", Long.toString(after + 1));
    }
    return query;
  }

  private static void watch(V2Invocation invocation) throws ClientFailure, IOException {
    ConsoleOutput output = invocation.console().output();
    follow(
        invocation,
        invocation.key(),
        event -> {
          if (event.node().dir()) {
            return true;
          }
          if (invocation.flags().on("recursive")) {
            output.line("[" + event.action() + "] " + event.node().key());
          }
          invocation.print(event);
          return invocation.flags().on("forever");
        });
  }

  private static void execute(V2Invocation invocation) throws ClientFailure, IOException {
    List<String> arguments = invocation.arguments();
    if (arguments.size() < 2) {
      throw ClientFailure.error("key and command to exec required");
    }
    int first = arguments.get(1).equals("--") ? 2 : 1;
    if (arguments.size() == first) {
      throw ClientFailure.error("key and command to exec required");
    }
    var command = IntStream.range(first, arguments.size()).mapToObj(invocation::text).toList();
    follow(
        invocation,
        arguments.getFirst(),
        event -> {
          if (event.node().dir()) {
            invocation.console().errors().line("Ignored dir " + event.node().key() + " change");
          } else {
            run(command, event, invocation.console());
          }
          return true;
        });
  }

  /// A command that fails does not end the watch; one that cannot be started does.
  private static void run(List<String> command, V2KeyResponse event, Console console)
      throws ClientFailure, IOException {
    var environment =
        Map.of(
            "ETCD_WATCH_ACTION",
            event.action(),
            "ETCD_WATCH_MODIFIED_INDEX",
            Long.toString(event.node().modifiedIndex()),
            "ETCD_WATCH_KEY",
            event.node().key(),
            "ETCD_WATCH_VALUE",
            event.node().value());
    try {
      int exitCode = ChildProcess.run(command, environment, console);
      if (exitCode != 0) {
        console.errors().line(command.getFirst() + " exited with code " + exitCode);
      }
    } catch (ChildProcess.CannotStart e) {
      throw ClientFailure.error(
          "exec: " + GoText.quote(command.getFirst()) + ": cannot be started");
    }
  }
}
