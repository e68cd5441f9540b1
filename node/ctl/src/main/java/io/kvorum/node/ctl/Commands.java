package io.kvorum.node.ctl;

import io.kvorum.node.agent.backupjob.BackupCommands;
import io.kvorum.node.agent.migration.EtcdDataCommands;
import io.kvorum.node.agent.migration.MigrateCommands;
import io.kvorum.node.cli.command.CompletionCommand;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.command.Subcommand.Group;
import io.kvorum.node.ctl.diff.DiffCommand;
import io.kvorum.node.ctl.snapshot.SnapshotCommands;
import io.kvorum.node.ctl.v3.AuthCommands;
import io.kvorum.node.ctl.v3.CheckCommands;
import io.kvorum.node.ctl.v3.EndpointCommands;
import io.kvorum.node.ctl.v3.KeyValueCommands;
import io.kvorum.node.ctl.v3.LeaseCommands;
import io.kvorum.node.ctl.v3.LockCommands;
import io.kvorum.node.ctl.v3.MaintenanceCommands;
import io.kvorum.node.ctl.v3.MemberCommands;
import io.kvorum.node.ctl.v3.MirrorCommand;
import io.kvorum.node.ctl.v3.TxnCommand;
import io.kvorum.node.ctl.v3.WatchCommand;
import io.kvorum.node.discovery.DiscoveryCommand;
import java.util.ArrayList;
import java.util.List;

/// All commands of API v3, grouped as the help lists them.
final class Commands {

  static final List<Group> GROUPS =
      List.of(
          new Group(
              "Keys and values",
              List.of(
                  KeyValueCommands.PUT,
                  KeyValueCommands.GET,
                  KeyValueCommands.DELETE,
                  TxnCommand.TXN,
                  WatchCommand.WATCH,
                  DiffCommand.DIFF,
                  KeyValueCommands.COMPACTION)),
          new Group("Leases", LeaseCommands.ALL),
          new Group("Locks and elections", LockCommands.ALL),
          new Group("Members", MemberCommands.ALL),
          new Group("Endpoints", EndpointCommands.ALL),
          new Group("Maintenance", MaintenanceCommands.ALL),
          new Group("Snapshots", SnapshotCommands.ALL),
          new Group("Backups", BackupCommands.ALL),
          new Group("Authentication", AuthCommands.ALL),
          new Group(
              "Migration",
              List.of(
                  MigrateCommands.FOLLOW,
                  MigrateCommands.STATUS,
                  MigrateCommands.CUT_OVER,
                  MigrateCommands.FENCE,
                  EtcdDataCommands.BLOCK,
                  EtcdDataCommands.REPLACE,
                  MirrorCommand.MAKE_MIRROR)),
          new Group("Load tests", List.of(CheckCommands.PERFORMANCE, CheckCommands.DATA_SCALE)),
          new Group(
              "Other",
              List.of(
                  DiscoveryCommand.DISCOVERY,
                  CompletionCommand.of(Commands::all),
                  MaintenanceCommands.VERSION)));

  private Commands() {}

  static List<Subcommand> all() {
    var all = new ArrayList<Subcommand>();
    GROUPS.forEach(group -> all.addAll(group.commands()));
    return all;
  }
}
