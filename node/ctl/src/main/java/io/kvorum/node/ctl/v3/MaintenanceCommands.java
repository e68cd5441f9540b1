package io.kvorum.node.ctl.v3;

import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmResponse;
import io.kvorum.node.proto.etcd.DefragmentRequest;
import io.kvorum.node.proto.etcd.DowngradeRequest;
import io.kvorum.node.proto.etcd.DowngradeRequest.DowngradeAction;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MoveLeaderRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// `move-leader`, `alarm`, `defrag`, `downgrade` and `version`.
public final class MaintenanceCommands {

  /// The etcdctl release that this client is compatible with. Members report the same.
  public static final String ETCD_VERSION = "3.6.14";

  static final String API_VERSION = "3.6";

  public static final List<Subcommand> ALL =
      List.of(
          Subcommand.of(
                  "move-leader ID",
                  "transfer leadership to a member (hexadecimal ID)",
                  MaintenanceCommands::moveLeader)
              .withDetails("--endpoints must include the current leader."),
          Subcommand.of("alarm list", "list the active alarms", MaintenanceCommands::alarms),
          Subcommand.of(
                  "alarm disarm", "disarm all alarms and list them", MaintenanceCommands::disarm)
              .withDetails(
                  "Fix the cause first (for NOSPACE, free some space), or the alarm"
                      + " is raised again."),
          Subcommand.of(
                  "defrag",
                  "release the unused disk space of each endpoint",
                  MaintenanceCommands::defragment,
                  EndpointCommands.CLUSTER)
              .withDetails("Members keep serving requests during defragmentation."),
          Subcommand.of(
              "downgrade validate VERSION",
              "check whether the cluster can be downgraded to a version",
              invocation -> downgrade(invocation, DowngradeAction.VALIDATE)),
          Subcommand.of(
              "downgrade enable VERSION",
              "start a downgrade to a version",
              invocation -> downgrade(invocation, DowngradeAction.ENABLE)),
          Subcommand.of(
              "downgrade cancel",
              "cancel the downgrade",
              invocation -> downgrade(invocation, DowngradeAction.CANCEL)));

  public static final Subcommand VERSION =
      Subcommand.of(
          "version",
          "print the etcdctl and API versions",
          invocation -> version(invocation, "etcdctl"));

  private MaintenanceCommands() {}

  private static void moveLeader(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "move-leader command needs 1 argument");
    long target = GoText.unsigned(invocation.argument(0), 16, ClientFailure::badArguments);
    var request = MoveLeaderRequest.newBuilder().setTargetID(target).build();
    for (Client client : invocation.client().each()) {
      StatusResponse status = EndpointCommands.status(client);
      long member = status.getHeader().getMemberId();
      if (status.getLeader() == member) {
        var response = client.write(MaintenanceGrpc.getMoveLeaderMethod(), request);
        invocation.print(
            response, "Leadership transferred from %x to %x".formatted(member, target));
        return;
      }
    }
    throw ClientFailure.badArguments(
        "no leader endpoint given at " + invocation.client().describeEndpoints());
  }

  private static void alarms(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "alarm list command accepts no arguments");
    print(invocation, alarms(invocation.client()));
  }

  static AlarmResponse alarms(Client client) throws ClientFailure, IOException {
    var request = AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET).build();
    return client.read(MaintenanceGrpc.getAlarmMethod(), request);
  }

  private static void disarm(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "alarm disarm command accepts no arguments");
    var disarmed = AlarmResponse.newBuilder();
    for (AlarmMember alarm : alarms(invocation.client()).getAlarmsList()) {
      var request =
          AlarmRequest.newBuilder()
              .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
              .setMemberID(alarm.getMemberID())
              .setAlarm(alarm.getAlarm())
              .build();
      disarmed.addAllAlarms(
          invocation.write(MaintenanceGrpc.getAlarmMethod(), request).getAlarmsList());
    }
    print(invocation, disarmed.build());
  }

  private static void print(Invocation invocation, AlarmResponse alarms)
      throws ClientFailure, IOException {
    var lines = new ArrayList<String>();
    for (AlarmMember alarm : alarms.getAlarmsList()) {
      String member = Long.toUnsignedString(alarm.getMemberID());
      lines.add("memberID:%s alarm:%s ".formatted(member, alarm.getAlarm().name()));
    }
    invocation.print(alarms, lines);
  }

  private static void defragment(Invocation invocation) throws ClientFailure, IOException {
    boolean failed = false;
    for (Client client : EndpointCommands.clients(invocation)) {
      long start = System.nanoTime();
      Optional<String> error = defragment(client);
      String what =
          "etcd member[%s]. took %s"
              .formatted(client.endpoint().text(), GoText.duration(System.nanoTime() - start));
      if (error.isEmpty()) {
        invocation.println("Finished defragmenting " + what);
      } else {
        invocation.printError("Failed to defragment %s. (%s)".formatted(what, error.get()));
        failed = true;
      }
    }
    if (failed) {
      throw ClientFailure.error("");
    }
  }

  /// Defragments one endpoint. Returns the error if that fails.
  static Optional<String> defragment(Client client) throws IOException {
    try {
      var _ =
          client.write(
              MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
      return Optional.empty();
    } catch (ClientFailure e) {
      return Optional.of(e.text());
    }
  }

  private static void downgrade(Invocation invocation, DowngradeAction action)
      throws ClientFailure, IOException {
    int wanted = action == DowngradeAction.CANCEL ? 0 : 1;
    if (invocation.arguments().size() < wanted) {
      throw ClientFailure.badArguments("TARGET_VERSION not provided");
    }
    invocation.requireArguments(wanted, "too many arguments");
    String version = wanted == 0 ? "" : invocation.argument(0);
    var request = DowngradeRequest.newBuilder().setAction(action).setVersion(version).build();
    var response = invocation.write(MaintenanceGrpc.getDowngradeMethod(), request);
    String what = action.name().toLowerCase(Locale.ROOT);
    invocation.print(
        response,
        "Downgrade %s success, cluster version %s".formatted(what, response.getVersion()));
  }

  /// Prints the version under the name of one of etcd's programs.
  public static void version(Invocation invocation, String program) throws IOException {
    invocation.println(program + " version: " + ETCD_VERSION);
    invocation.println("API version: " + API_VERSION);
  }
}
