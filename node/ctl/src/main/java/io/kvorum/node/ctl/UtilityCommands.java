package io.kvorum.node.ctl;

import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.command.Subcommand.Group;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.ctl.snapshot.DataDirectoryCommands;
import io.kvorum.node.ctl.snapshot.SnapshotCommands;
import io.kvorum.node.ctl.v3.MaintenanceCommands;
import java.util.List;

/// The commands of etcdutl, which work on files and need no cluster.
final class UtilityCommands {

  static final String NAME = "etcdutl";

  private static final List<Subcommand> ALL =
      List.of(
          DataDirectoryCommands.RESTORE.withFlags(
              List.of(FlagSpec.number("initial-memory-map-size", "has no effect"))),
          SnapshotCommands.STATUS,
          SnapshotCommands.HASH,
          DataDirectoryCommands.DEFRAG,
          Subcommand.of(
              "version",
              "show the version",
              invocation -> MaintenanceCommands.version(invocation, NAME)));

  static final List<Group> GROUPS = List.of(new Group("Commands of " + NAME, ALL));

  private UtilityCommands() {}
}
