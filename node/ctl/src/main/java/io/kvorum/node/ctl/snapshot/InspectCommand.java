package io.kvorum.node.ctl.snapshot;

import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.OfflineProcess;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.json.JsonTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// `inspect`, which delegates to `kvorum node inspect`.
final class InspectCommand {
  private static final List<FlagSpec> PASSED_ON =
      List.of(
          FlagSpec.text("data-dir", "", "the member's data directory"),
          FlagSpec.text("wal-dir", "", "the log directory (default: inside --data-dir)"),
          FlagSpec.toggle("hash", "also compute HashKV at the last revision"),
          FlagSpec.text(
              "work-dir", "", "where the log's changes are kept meanwhile (default /tmp)"));

  static final Subcommand INSPECT =
      Subcommand.of(
              "inspect",
              "show the term, index, revision and time of a member's data directory",
              InspectCommand::run,
              FlagSpec.text(
                  "result-file", "", "write the result or the error to this file as JSON"))
          .withFlags(PASSED_ON)
          .withDetails(
              "It changes nothing in the directory. The member may be running, stopped or crashed.");

  private InspectCommand() {}

  private static void run(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "inspect takes no arguments: use --data-dir");
    OfflineProcess.Ending ending = OfflineProcess.run(invocation, PASSED_ON, "inspect");
    if (invocation.flags().isSet("result-file")) {
      Files.writeString(
          Path.of(invocation.flags().text("result-file")), JsonTrees.write(ending.result()) + "\n");
    }
    OfflineProcess.Ending.Done done = ending.orFail();
    boolean asJson = invocation.writeOut().equals("json");
    invocation
        .console()
        .output()
        .text(asJson ? JsonTrees.write(done.result()) + "\n" : done.output());
  }
}
