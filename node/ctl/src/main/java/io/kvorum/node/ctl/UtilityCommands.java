package io.kvorum.node.ctl;

import io.kvorum.node.cli.command.OfflineProcess;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.command.Subcommand.Group;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.ctl.snapshot.SnapshotCommands;
import io.kvorum.node.ctl.v3.MaintenanceCommands;
import java.util.List;

/// The commands of etcdutl, which work on files and need no cluster.
final class UtilityCommands {

  static final String NAME = "etcdutl";

  private static final List<FlagSpec> DEFRAG_FLAGS =
      List.of(FlagSpec.text("data-dir", "", "the member's data directory"));

  private static final List<Subcommand> ALL =
      List.of(
          SnapshotCommands.RESTORE.withFlags(
              List.of(FlagSpec.number("initial-memory-map-size", "has no effect"))),
          SnapshotCommands.STATUS,
          SnapshotCommands.HASH,
          Subcommand.of(
                  "defrag",
                  "release the unused disk space of a member that does not run",
                  invocation -> OfflineProcess.run(invocation, DEFRAG_FLAGS, "defrag").orFail())
              .withFlags(DEFRAG_FLAGS),
          Subcommand.of(
              "version",
              "show the version",
              invocation -> MaintenanceCommands.version(invocation, NAME)));

  static final List<Group> GROUPS = List.of(new Group("Commands of " + NAME, ALL));

  private UtilityCommands() {}
}
