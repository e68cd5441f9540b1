package io.kvorum.node.cli.command;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.terminal.ChildProcess;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.json.JsonTrees;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Runs one of the member's offline commands, such as `restore-snapshot`, in a child process,
/// because only the member's program knows the data directory's layout.
public final class OfflineProcess {
  /// The flags that describe a restored member.
  public static final List<FlagSpec> MEMBER_FLAGS =
      List.of(
          FlagSpec.text("name", "default", "the member's name"),
          FlagSpec.text("data-dir", "", "the data directory to create (default NAME.etcd)"),
          FlagSpec.text("wal-dir", "", "the log directory (default: inside --data-dir)"),
          FlagSpec.text(
              "initial-cluster", "default=http://localhost:2380", "NAME=PEER_URL of every member"),
          FlagSpec.text(
              "initial-cluster-token", "etcd-cluster", "token that makes the new IDs unique"),
          FlagSpec.text(
              "initial-advertise-peer-urls", "http://localhost:2380", "this member's peer URLs"));

  /// The flags that a restore passes on to the member's program.
  public static final List<FlagSpec> RESTORE_FLAGS =
      Stream.concat(
              MEMBER_FLAGS.stream(),
              Stream.of(
                  FlagSpec.toggle(
                      "skip-hash-check",
                      "accept a file without a hash, such as one from a data directory"),
                  FlagSpec.number(
                      "bump-revision", "increase the revision by this amount after the restore"),
                  FlagSpec.toggle(
                      "mark-compacted", "with --bump-revision: mark older revisions compacted")))
          .toList();

  /// How the command has ended.
  public sealed interface Ending {
    /// The command has succeeded.
    ///
    /// @param output the text for people
    record Done(ObjectNode result, String output) implements Ending {}

    /// The command has failed. Nobody has printed the message yet.
    ///
    /// @param retry whether the same command may succeed later
    record Failed(String reason, String message, boolean retry) implements Ending {
      @Override
      public ObjectNode result() {
        ObjectNode result = JsonTrees.newObject();
        result.putObject("error").put("reason", reason).put("message", message).put("retry", retry);
        return result;
      }
    }

    /// What `--result-file` gets.
    ObjectNode result();

    /// Returns the success, or ends ctl's command with the message.
    default Done orFail() throws ClientFailure {
      return switch (this) {
        case Done done -> done;
        case Failed failed -> throw ClientFailure.error(failed.message());
      };
    }
  }

  private OfflineProcess() {}

  /// Runs a command with those of `flags` that the invocation has set.
  ///
  /// @param words the command's name, its file and more flags, as `--flag=value`
  public static Ending run(Invocation invocation, List<FlagSpec> flags, String... words)
      throws ClientFailure, IOException {
    var all = new ArrayList<>(List.of(words));
    for (FlagSpec flag : flags) {
      if (invocation.flags().isSet(flag.name())) {
        String value =
            flag.kind() == FlagSpec.Kind.SWITCH
                ? String.valueOf(invocation.flags().on(flag.name()))
                : invocation.flags().text(flag.name());
        all.add("--" + flag.name() + "=" + value);
      }
    }
    return run(invocation.console(), all);
  }

  /// Runs a command. Its progress goes to the console's standard error.
  public static Ending run(Console console, List<String> words) throws ClientFailure, IOException {
    var command = new ArrayList<>(member(words.getFirst()));
    command.addAll(words);
    command.add("--result-file=-");
    var output = new ByteArrayOutputStream();
    var captured =
        new Console(
            console.input(), new ConsoleOutput(output), console.errors(), console.environment());
    try {
      int exitCode = ChildProcess.run(command, Map.of(), captured);
      return read(words.getFirst(), exitCode, output.toString(StandardCharsets.UTF_8));
    } catch (ChildProcess.CannotStart e) {
      throw ClientFailure.error("cannot start the server program: " + e.getMessage());
    }
  }

  /// The result is the last line of the output.
  private static Ending read(String name, int exitCode, String output) {
    int start = output.stripTrailing().lastIndexOf('\n') + 1;
    if (!output.startsWith("{", start) || !output.endsWith("}\n")) {
      return new Ending.Failed(
          "Internal",
          "`kvorum node %s` ended with exit code %d and no result: it may have run out of memory"
              .formatted(name, exitCode),
          true);
    }
    ObjectNode result = JsonTrees.parseObject(output.substring(start));
    JsonNode error = result.get("error");
    return error == null
        ? new Ending.Done(result, output.substring(0, start))
        : new Ending.Failed(
            JsonTrees.text(error, "reason"),
            JsonTrees.text(error, "message"),
            JsonTrees.bool(error, "retry"));
  }

  /// The command that starts the server. An image has a JVM argument file instead of the launcher.
  private static List<String> member(String name) throws ClientFailure {
    String root = System.getProperty("kvorum.root", "");
    if (root.isEmpty()) {
      throw ClientFailure.error(
          "cannot find the server program: run `kvorum node %s` with the same flags"
              .formatted(name));
    }
    Path arguments = Path.of(root, "node.args");
    return Files.exists(arguments)
        ? List.of(System.getProperty("java.home") + "/bin/java", "@" + arguments)
        : List.of(root + "/kvorum", "node");
  }
}
