package io.kvorum.node.ctl;

import io.kvorum.node.cli.command.CommandParser;
import io.kvorum.node.cli.command.GlobalFlags;
import io.kvorum.node.cli.command.Help;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.ParsedCommand;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.format.OutputFormat;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.ctl.v2.V2Ctl;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Parses and runs one command line, and turns a failure into a message and an exit code.
final class Ctl {

  /// A field, because `java.util.logging` drops the level of a logger that is garbage collected.
  private static final Logger LIBRARY_LOG = Logger.getLogger("");

  private Ctl() {}

  /// `words` are raw text, one character per byte.
  static ExitStatus run(List<String> words, Console console) {
    try {
      ExitStatus code = runOrFail(words, console);
      console.output().flush();
      console.errors().flush();
      return code;
    } catch (ConsoleOutput.Closed e) {
      return ExitStatus.BROKEN_PIPE;
    }
  }

  private static ExitStatus runOrFail(List<String> words, Console console)
      throws ConsoleOutput.Closed {
    if (!words.isEmpty() && words.getFirst().equals(UtilityCommands.NAME)) {
      var environment = new HashMap<>(console.environment());
      environment.keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
      return runOneOf(
          UtilityCommands.GROUPS,
          words.subList(1, words.size()),
          new Console(console.input(), console.output(), console.errors(), environment));
    }
    if (console.environment().getOrDefault("ETCDCTL_API", "3").equals("2")) {
      return V2Ctl.run(words, console);
    }
    return runOneOf(Commands.GROUPS, words, console);
  }

  private static ExitStatus runOneOf(
      List<Subcommand.Group> groups, List<String> words, Console console)
      throws ConsoleOutput.Closed {
    List<Subcommand> commands =
        groups.stream().flatMap(group -> group.commands().stream()).toList();
    try {
      switch (new CommandParser(commands, GlobalFlags.ALL).parse(words)) {
        case CommandParser.Request.Help(String path) ->
            console.output().text(Help.on(path, groups));
        case CommandParser.Request.Run(ParsedCommand line) -> {
          ClientConfig settings = GlobalFlags.read(line.flags(), console);
          OutputFormat.check(line.flags().text("write-out"));
          LIBRARY_LOG.setLevel(line.flags().on("debug") ? Level.INFO : Level.OFF);
          try (var invocation = new Invocation(settings, line, console)) {
            line.command().action().run(invocation);
          }
        }
      }
      return ExitStatus.OK;
    } catch (ClientFailure e) {
      console.output().flush();
      if (!e.text().isEmpty()) {
        console.errors().line("Error: " + e.text());
      }
      return e.exitCode();
    } catch (ConsoleOutput.Closed e) {
      throw e;
    } catch (IOException e) {
      console.errors().line("Error: " + e.getMessage());
      return ExitStatus.IO;
    }
  }
}
