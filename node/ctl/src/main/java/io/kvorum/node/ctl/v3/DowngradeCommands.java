package io.kvorum.node.ctl.v3;

import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.format.Printout;
import io.kvorum.node.proto.etcd.DowngradeRequest;
import io.kvorum.node.proto.etcd.DowngradeRequest.DowngradeAction;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import java.io.IOException;
import java.util.List;

/// downgrade validate, enable and cancel.
public final class DowngradeCommands {

  public static final Subcommand VALIDATE =
      new Subcommand(
          "downgrade validate",
          "VERSION",
          "find out whether the cluster could go back to a version",
          "",
          List.of(),
          invocation -> run(invocation, DowngradeAction.VALIDATE, "validate"));

  public static final Subcommand ENABLE =
      new Subcommand(
          "downgrade enable",
          "VERSION",
          "announce that the cluster goes back to a version",
          "",
          List.of(),
          invocation -> run(invocation, DowngradeAction.ENABLE, "enable"));

  public static final Subcommand CANCEL =
      new Subcommand(
          "downgrade cancel",
          "",
          "recall the announcement",
          "",
          List.of(),
          invocation -> run(invocation, DowngradeAction.CANCEL, "cancel"));

  private DowngradeCommands() {}

  private static void run(Invocation invocation, DowngradeAction action, String what)
      throws CtlFailure, IOException {
    int wanted = action == DowngradeAction.CANCEL ? 0 : 1;
    if (invocation.arguments().size() < wanted) {
      throw CtlFailure.badArguments("TARGET_VERSION not provided");
    }
    if (invocation.arguments().size() > wanted) {
      throw CtlFailure.badArguments("too many arguments");
    }
    var request = DowngradeRequest.newBuilder().setAction(action);
    if (wanted == 1) {
      request.setVersion(invocation.argument(0));
    }
    invocation.print(
        new Printout.Downgrade(
            what,
            invocation
                .client()
                .write(channel ->
                    MaintenanceGrpc.newBlockingStub(channel).downgrade(request.build()))));
  }
}
