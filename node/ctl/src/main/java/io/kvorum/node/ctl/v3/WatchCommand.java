package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.command.CommandParser;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.ParsedCommand;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.flags.ShellWords;
import io.kvorum.node.cli.terminal.LineReader;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.keys.KeySpan;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// `watch`: prints events, and optionally runs a command for each.
public final class WatchCommand {

  public static final Subcommand WATCH =
      Subcommand.of(
              "watch [KEY [END]] [-- COMMAND ...]",
              "watch a key or a range and print its events",
              WatchCommand::run,
              KeyValueCommands.PREFIX,
              FlagSpec.number("rev", "revision to start at; 0 means only new events"),
              FlagSpec.toggle("prev-kv", "also print the previous key and value"),
              FlagSpec.toggle("progress-notify", "print the revision periodically while idle"),
              FlagSpec.toggle("interactive", "read watch requests from stdin").withLetter('i'))
          .withDetails(
              """
              COMMAND runs for each event, with ETCD_WATCH_REVISION, ETCD_WATCH_EVENT_TYPE,
              ETCD_WATCH_KEY and ETCD_WATCH_VALUE in its environment. KEY and END can also be set
              by ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END. With -i, each line on stdin starts
              a watch ("watch KEY ...") or requests the current revision ("progress").
              """);

  private static final String KEY = "ETCDCTL_WATCH_KEY";
  private static final String END = "ETCDCTL_WATCH_RANGE_END";
  private static final CommandParser LINES = new CommandParser(List.of(WATCH), List.of());

  private WatchCommand() {}

  private static void run(Invocation invocation) throws ClientFailure, IOException {
    invocation.followOneCluster();
    var session = new WatchSession(invocation);
    if (invocation.flags().on("interactive")) {
      Thread.ofVirtual().start(() -> readLines(invocation, session));
    } else {
      session.offer(
          new WatchSession.Input.Start(
              watcher(invocation.line(), invocation.console().environment())));
    }
    session.run();
  }

  private static void readLines(Invocation invocation, WatchSession session) {
    var lines = new LineReader(invocation.console().input());
    ClientFailure end;
    try {
      while (true) {
        String line = lines.next();
        if (line == null) {
          end = ClientFailure.invalidInput("Error reading watch request line: EOF");
          break;
        }
        session.offer(input(ShellWords.split(line), invocation.console().environment()));
      }
    } catch (ClientFailure e) {
      end = e;
    } catch (IOException e) {
      end = ClientFailure.invalidInput("Error reading watch request line: " + e.getMessage());
    }
    session.offer(new WatchSession.Input.End(end));
  }

  private static WatchSession.Input input(List<String> words, Map<String, String> environment)
      throws ClientFailure {
    String first = words.isEmpty() ? "" : FlagValues.bytes(words.getFirst()).toStringUtf8();
    if (first.equals("progress")) {
      return new WatchSession.Input.Progress();
    }
    if (!first.equals("watch")) {
      return new WatchSession.Input.Invalid(
          "Invalid command " + first + " (only support watch and progress)");
    }
    boolean keyKnown = !environment.getOrDefault(KEY, "").isEmpty();
    if (words.size() < 2 && !keyKnown) {
      return new WatchSession.Input.Invalid(
          "Invalid command watch (command type or key is not provided)");
    }
    if (!(LINES.parse(words) instanceof CommandParser.Request.Run(ParsedCommand line))) {
      return new WatchSession.Input.Invalid("watch " + WATCH.arguments());
    }
    return new WatchSession.Input.Start(watcher(line, environment));
  }

  private static WatchSession.Watcher watcher(ParsedCommand line, Map<String, String> environment)
      throws ClientFailure {
    FlagValues flags = line.flags();
    List<ByteString> keys = line.argumentsBeforeDash();
    String key = environment.getOrDefault(KEY, "");
    String end = environment.getOrDefault(END, "");
    if (!key.isEmpty()) {
      if (!keys.isEmpty()) {
        throw ClientFailure.badArguments(
            "bad number of arguments (found conflicting environment key)");
      }
      keys =
          end.isEmpty()
              ? List.of(FlagValues.bytes(key))
              : List.of(FlagValues.bytes(key), FlagValues.bytes(end));
    }
    if (keys.isEmpty() || keys.size() > 2) {
      throw ClientFailure.badArguments("bad number of arguments");
    }
    boolean prefix = flags.on("prefix");
    if (prefix && keys.size() == 2) {
      throw ClientFailure.badArguments("`range_end` and `--prefix` are mutually exclusive");
    }
    var request =
        KeySpan.of(keys, prefix, false)
            .watch()
            .setStartRevision(flags.number("rev"))
            .setPrevKv(flags.on("prev-kv"))
            .setProgressNotify(flags.on("progress-notify"));
    return new WatchSession.Watcher(
        request.build(), line.argumentsAfterDash().stream().map(ByteString::toStringUtf8).toList());
  }
}
