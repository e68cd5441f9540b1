package io.kvorum.node.ctl.v2;

import io.kvorum.node.cli.command.Help;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.ctl.v3.MaintenanceCommands;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Parses and runs a command line when `ETCDCTL_API=2` is set.
///
/// As in etcdctl v2, global flags precede the command. A command's flags may also follow its
/// arguments. `--` ends the flags.
public final class V2Ctl {

  private static final int WIDTH = 34;
  private static final List<String> USERS = List.of("user", "role", "auth");

  private static final FlagSpec HELP = FlagSpec.toggle("help", "show this help").withLetter('h');

  private static final FlagSpec VERSION =
      FlagSpec.toggle("version", "print the version").withLetter('v');

  private static final List<V2Subcommand> COMMANDS =
      Stream.of(
              V2KeyCommands.ALL,
              V2WatchCommands.ALL,
              V2MemberCommands.ALL,
              List.of(V2HealthCommand.CLUSTER_HEALTH, V2BackupCommand.BACKUP))
          .flatMap(List::stream)
          .toList();

  private V2Ctl() {}

  /// `words` are raw text, one character per byte.
  public static ExitStatus run(List<String> words, Console console) throws ConsoleOutput.Closed {
    try {
      var rest = new ArrayDeque<>(words);
      FlagValues globals = flags(V2CtlConfig.FLAGS, rest);
      String path = path(rest);
      if (globals.on(VERSION.name())) {
        console.output().line("etcdctl version: " + MaintenanceCommands.ETCD_VERSION);
        console.output().line("API version: 2");
      } else if (globals.on(HELP.name()) || path.isEmpty()) {
        console.output().text(overview());
      } else {
        run(command(path), rest, globals, console);
      }
      return ExitStatus.OK;
    } catch (ClientFailure e) {
      console.output().flush();
      if (!e.text().isEmpty()) {
        console.errors().line("Error:  " + e.text());
      }
      return e.exitCode();
    } catch (ConsoleOutput.Closed e) {
      throw e;
    } catch (IOException e) {
      console.errors().line("Error:  " + e.getMessage());
      return ExitStatus.ERROR;
    }
  }

  private static void run(
      V2Subcommand command, Deque<String> words, FlagValues globals, Console console)
      throws ClientFailure, IOException {
    Deque<String> rest = flagsFirst(command.flags(), words);
    FlagValues flags = flags(command.flags(), rest);
    if (flags.on(HELP.name())) {
      console.output().text(help(command));
      return;
    }
    command
        .action()
        .run(
            new V2Invocation(
                V2CtlConfig.of(globals, console), flags, new ArrayList<>(rest), console));
  }

  /// Consumes the command's name. A leading `help` gives an empty path.
  private static String path(Deque<String> rest) {
    String path = "";
    while (!rest.isEmpty() && leads(join(path, rest.getFirst()))) {
      path = join(path, rest.removeFirst());
    }
    return path.isEmpty() && !rest.isEmpty() && !List.of("help", "h").contains(rest.getFirst())
        ? rest.removeFirst()
        : path;
  }

  private static String join(String path, String word) {
    return path.isEmpty() ? word : path + " " + word;
  }

  private static boolean leads(String path) {
    return COMMANDS.stream()
        .anyMatch(command -> command.path().equals(path) || command.path().startsWith(path + " "));
  }

  private static V2Subcommand command(String path) throws ClientFailure {
    for (V2Subcommand command : COMMANDS) {
      if (command.path().equals(path)) {
        return command;
      }
    }
    if (USERS.contains(path)) {
      throw ClientFailure.error(
          "API v2 shares the users and roles of API v3: use ETCDCTL_API=3 " + path);
    }
    throw ClientFailure.of(
        ExitStatus.INVALID_INPUT,
        leads(path)
            ? path + " needs one of " + below(path)
            : "No help topic for '%s'; --help lists the commands".formatted(path));
  }

  private static List<String> below(String path) {
    return COMMANDS.stream()
        .map(V2Subcommand::path)
        .filter(command -> command.startsWith(path + " "))
        .map(command -> command.substring(path.length() + 1))
        .toList();
  }

  /// Moves a command's flags before its arguments. Other words, such as `-5`, stay arguments.
  private static Deque<String> flagsFirst(List<FlagSpec> known, Deque<String> words)
      throws ClientFailure {
    var all = new ArrayList<>(known);
    all.add(HELP);
    var ordered = new ArrayDeque<String>();
    var arguments = new ArrayDeque<String>();
    while (!words.isEmpty() && !words.getFirst().equals("--")) {
      String word = words.removeFirst();
      String name = word.replaceFirst("^--?", "").split("=", 2)[0];
      FlagSpec flag = word.startsWith("-") ? named(all, name) : null;
      if (flag == null) {
        // Before the first argument, it is an unknown flag, which the parser reports.
        boolean isUnknownFlag = arguments.isEmpty() && word.startsWith("-") && word.length() > 1;
        (isUnknownFlag ? ordered : arguments).add(word);
        continue;
      }
      ordered.add(word);
      if (flag.kind() != FlagSpec.Kind.SWITCH && !word.contains("=")) {
        if (words.isEmpty()) {
          throw ClientFailure.error("flag needs an argument: -" + name);
        }
        ordered.add(words.removeFirst());
      }
    }
    if (!words.isEmpty()) {
      ordered.add(words.removeFirst());
    }
    ordered.addAll(arguments);
    ordered.addAll(words);
    return ordered;
  }

  /// Consumes flags up to the first word that is not one.
  private static FlagValues flags(List<FlagSpec> known, Deque<String> rest) throws ClientFailure {
    var all = new ArrayList<>(known);
    all.add(HELP);
    all.add(VERSION);
    var flags = new FlagValues(all);
    while (!rest.isEmpty() && rest.getFirst().startsWith("-") && rest.getFirst().length() > 1) {
      String word = rest.removeFirst();
      if (word.equals("--")) {
        return flags;
      }
      String bare = word.substring(word.startsWith("--") ? 2 : 1);
      int equals = bare.indexOf('=');
      String name = equals < 0 ? bare : bare.substring(0, equals);
      FlagSpec flag = named(all, name);
      if (flag == null) {
        throw ClientFailure.error("flag provided but not defined: -" + name);
      }
      if (equals >= 0) {
        flags.set(flag, bare.substring(equals + 1), "flag -" + name);
      } else if (flag.kind() == FlagSpec.Kind.SWITCH) {
        flags.set(flag, "true", "flag -" + name);
      } else if (rest.isEmpty()) {
        throw ClientFailure.error("flag needs an argument: -" + name);
      } else {
        flags.set(flag, rest.removeFirst(), "flag -" + name);
      }
    }
    return flags;
  }

  private static @Nullable FlagSpec named(List<FlagSpec> known, String name) {
    for (FlagSpec flag : known) {
      if (flag.name().equals(name) || name.equals(Character.toString(flag.letter()))) {
        return flag;
      }
    }
    return null;
  }

  private static String overview() {
    var text = new StringBuilder();
    text.append("Command-line client for API v2 (ETCDCTL_API=2).\n\n");
    text.append("Usage: kvorum ctl [global flags] <command> [flags] [arguments]\n\n");
    for (V2Subcommand command : COMMANDS) {
      appendRow(text, (command.path() + " " + command.arguments()).strip(), command.summary());
    }
    text.append("\nGlobal flags (also read from the environment, such as ETCDCTL_ENDPOINTS)\n");
    V2CtlConfig.FLAGS.forEach(flag -> appendRow(text, flag.synopsis(), flag.help()));
    text.append(
        """

        Exit codes: 0 success, 1 bad arguments, 2 no connection, 3 unknown command, 4 server error,
        5 unhealthy cluster. Run 'kvorum ctl <command> --help' for details of a command.
        """);
    return text.toString();
  }

  private static String help(V2Subcommand command) {
    var text = new StringBuilder();
    text.append(command.path()).append(": ").append(command.summary()).append("\n\n");
    text.append("Usage: kvorum ctl ").append(command.path()).append(" [flags] ");
    text.append(command.arguments()).append('\n');
    if (!command.flags().isEmpty()) {
      text.append("\nFlags\n");
      command.flags().forEach(flag -> appendRow(text, flag.synopsis(), flag.help()));
    }
    return text.toString();
  }

  private static void appendRow(StringBuilder text, String left, String right) {
    text.append("  ").append(Help.column(left, WIDTH)).append(right).append('\n');
  }
}
