package io.kvorum.node.ctl;

import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.discovery.DiscoveryCommand;
import io.kvorum.node.ctl.migrate.MigrateCommand;
import io.kvorum.node.ctl.migrate.MirrorCommand;
import io.kvorum.node.ctl.snapshot.SnapshotCommands;
import io.kvorum.node.ctl.v3.AuthCommands;
import io.kvorum.node.ctl.v3.CheckCommands;
import io.kvorum.node.ctl.v3.DowngradeCommands;
import io.kvorum.node.ctl.v3.EndpointCommands;
import io.kvorum.node.ctl.v3.KeyValueCommands;
import io.kvorum.node.ctl.v3.LeaseCommands;
import io.kvorum.node.ctl.v3.LockCommands;
import io.kvorum.node.ctl.v3.MaintenanceCommands;
import io.kvorum.node.ctl.v3.MemberCommands;
import io.kvorum.node.ctl.v3.TxnCommand;
import io.kvorum.node.ctl.v3.WatchCommand;
import java.util.ArrayList;
import java.util.List;

/// All commands, in the groups of the help.
final class Commands {

  /// Commands that belong together.
  record Group(String title, List<Subcommand> commands) {
    Group {
      commands = List.copyOf(commands);
    }
  }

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
                  KeyValueCommands.COMPACTION)),
          new Group(
              "Leases",
              List.of(
                  LeaseCommands.GRANT,
                  LeaseCommands.REVOKE,
                  LeaseCommands.TIME_TO_LIVE,
                  LeaseCommands.LIST,
                  LeaseCommands.KEEP_ALIVE)),
          new Group(
              "Members",
              List.of(
                  MemberCommands.LIST,
                  MemberCommands.ADD,
                  MemberCommands.REMOVE,
                  MemberCommands.UPDATE,
                  MemberCommands.PROMOTE,
                  MaintenanceCommands.MOVE_LEADER)),
          new Group(
              "Endpoints",
              List.of(
                  EndpointCommands.HEALTH,
                  EndpointCommands.STATUS,
                  EndpointCommands.HASH,
                  MaintenanceCommands.ALARM_LIST,
                  MaintenanceCommands.ALARM_DISARM,
                  MaintenanceCommands.DEFRAGMENT)),
          new Group(
              "Backups",
              List.of(
                  SnapshotCommands.SAVE,
                  SnapshotCommands.STATUS,
                  SnapshotCommands.HASH,
                  SnapshotCommands.RESTORE)),
          new Group(
              "Moving and mirroring", List.of(MigrateCommand.MIGRATE, MirrorCommand.MAKE_MIRROR)),
          new Group("Services", List.of(DiscoveryCommand.DISCOVERY)),
          new Group("Load", List.of(CheckCommands.PERFORMANCE, CheckCommands.DATA_SCALE)),
          new Group(
              "Downgrades",
              List.of(
                  DowngradeCommands.VALIDATE, DowngradeCommands.ENABLE, DowngradeCommands.CANCEL)),
          new Group("Locks and elections", List.of(LockCommands.LOCK, LockCommands.ELECT)),
          new Group("Authentication", AuthCommands.AUTH),
          new Group("Users", AuthCommands.USERS),
          new Group("Roles", AuthCommands.ROLES),
          new Group(
              "This program", List.of(CompletionCommand.COMPLETION, MaintenanceCommands.VERSION)));

  private Commands() {}

  static List<Subcommand> all() {
    var all = new ArrayList<Subcommand>();
    GROUPS.forEach(group -> all.addAll(group.commands()));
    return all;
  }
}
