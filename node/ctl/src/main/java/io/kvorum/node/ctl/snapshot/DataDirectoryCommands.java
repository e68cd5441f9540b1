package io.kvorum.node.ctl.snapshot;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.node.agent.offline.OfflineCall;
import io.kvorum.node.agent.offline.OfflineFlags;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.datadir.DataDirectory;
import io.kvorum.node.datadir.offline.Inspection;
import io.kvorum.node.datadir.offline.OfflineDefrag;
import io.kvorum.node.datadir.offline.OfflineFailure;
import io.kvorum.node.datadir.offline.OfflineProgress;
import io.kvorum.node.datadir.offline.RestoreRequest;
import io.kvorum.node.datadir.offline.RestoreRequest.Origin;
import io.kvorum.node.datadir.offline.RestoreResult;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;

/// The commands that read or write a member's data directory.
public final class DataDirectoryCommands {
  /// A shorter command prints no progress.
  private static final long PROGRESS_SECONDS = 10;

  private static final FlagSpec RESULT_FILE =
      FlagSpec.text("result-file", "", "write the result or the error to this file as JSON");

  public static final Subcommand RESTORE =
      Subcommand.of(
              "snapshot restore FILE",
              "create a new member's data directory from a snapshot",
              DataDirectoryCommands::restore)
          .withFlags(OfflineFlags.RESTORE)
          .withFlags(OfflineFlags.OPTIONAL_BUMP)
          .withDetails(
              "Restores keys, history and leases. Restore the same file for every member.");

  public static final Subcommand DEFRAG =
      Subcommand.of(
          "defrag",
          "release the unused disk space of a member that does not run",
          DataDirectoryCommands::defrag,
          OfflineFlags.DATA_DIR);

  static final Subcommand INSPECT =
      Subcommand.of(
              "inspect",
              "show the term, index, revision and time of a member's data directory",
              DataDirectoryCommands::inspect,
              RESULT_FILE)
          .withFlags(OfflineFlags.INSPECT)
          .withDetails(
              "It changes nothing in the directory. The member may be running, stopped or crashed.");

  static final Subcommand SAVE =
      Subcommand.of(
              "save-snapshot FILE",
              "save a snapshot from the data directory of a stopped member",
              DataDirectoryCommands::save,
              RESULT_FILE)
          .withFlags(OfflineFlags.INSPECT)
          .withDetails(
              """
              It changes nothing in the directory. The snapshot has the member's whole log applied,
              even entries that were never committed.
              """);

  private DataDirectoryCommands() {}

  private static void restore(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "snapshot restore requires exactly one argument");
    RestoreRequest request = call(invocation, (flags, _) -> flags.restore());
    RestoreResult result =
        call(
            invocation,
            (_, progress) ->
                request.run(Path.of(invocation.argument(0)), new Origin.Backup(), progress));
    String compacted =
        result.compactRevision() < 0 ? "" : " (compacted at " + result.compactRevision() + ")";
    invocation.printError(
        "restored %s keys and %s leases at revision %s%s into %s"
            .formatted(
                result.keys(),
                result.leases(),
                result.revision(),
                compacted,
                request.options().dataDirectory()));
  }

  private static void defrag(Invocation invocation) throws ClientFailure, IOException {
    Path defragmented =
        call(
            invocation,
            (flags, progress) -> {
              Path data = flags.dataDirectory();
              OfflineDefrag.run(data, DataDirectory.defaultLog(data), progress);
              return data;
            });
    invocation.printError("defragmented " + defragmented);
  }

  private static void inspect(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "inspect takes no arguments: use --data-dir");
    report(invocation, inspection -> inspection.inspect().json());
  }

  private static void save(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "save-snapshot requires exactly one argument, the backup file");
    report(invocation, inspection -> inspection.save(Path.of(invocation.argument(0))).json());
    invocation.printError("saved the backup at " + invocation.argument(0));
  }

  private static void report(Invocation invocation, Function<Inspection, ObjectNode> reader)
      throws ClientFailure, IOException {
    ObjectNode result =
        call(
            invocation,
            (flags, progress) -> reader.apply(new Inspection(flags.inspection(), progress)));
    maybeWriteResult(invocation, result);
    boolean asJson = invocation.writeOut().equals("json");
    invocation.console().output().text(asJson ? JsonTrees.write(result) + "\n" : table(result));
  }

  /// One line for each field. Its label is the field's name in plain words.
  private static String table(ObjectNode result) {
    var table = new StringBuilder();
    result.forEachEntry((name, value) -> {
      String label = name.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toUpperCase(Locale.ROOT);
      table.append("%-17s %s\n".formatted(label, value.asText()));
    });
    return table.toString();
  }

  /// Does the work, prints its progress at intervals, and reports its failure.
  private static <T> T call(
      Invocation invocation, BiFunction<OfflineFlags, OfflineProgress, T> work)
      throws ClientFailure, IOException {
    var progress = new OfflineProgress("starting");
    try (var ticker = Executors.newSingleThreadScheduledExecutor()) {
      Timers.every(ticker, PROGRESS_SECONDS, TimeUnit.SECONDS, () -> show(invocation, progress));
      return OfflineCall.run(() -> work.apply(new OfflineFlags(invocation.flags()), progress));
    } catch (OfflineFailure failure) {
      maybeWriteResult(invocation, failure.json());
      throw ClientFailure.error(failure.text());
    }
  }

  private static void show(Invocation invocation, OfflineProgress progress) {
    try {
      invocation.printError(progress.line());
      invocation.console().errors().flush();
    } catch (ConsoleOutput.Closed _) {
      // The command goes on without its terminal.
    }
  }

  /// Writes in place, because Kubernetes mounts the termination log as a single file.
  private static void maybeWriteResult(Invocation invocation, ObjectNode result)
      throws IOException {
    if (invocation.flags().isSet(RESULT_FILE.name())) {
      Files.writeString(
          Path.of(invocation.flags().text(RESULT_FILE.name())), JsonTrees.write(result) + "\n");
    }
  }
}
