package io.kvorum.node.ctl.v3;

import io.kvorum.node.ctl.command.Invocation;
import io.kvorum.node.ctl.command.Subcommand;
import io.kvorum.node.ctl.console.CtlFailure;
import io.kvorum.node.ctl.console.ExitStatus;
import io.kvorum.node.ctl.console.GoText;
import io.kvorum.node.ctl.flags.FlagSpec;
import io.kvorum.node.ctl.format.Printout;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeResponse;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import java.io.IOException;
import java.util.List;

/// The commands around leases.
public final class LeaseCommands {

  public static final Subcommand GRANT =
      new Subcommand(
          "lease grant",
          "TTL",
          "create a lease of TTL seconds",
          "",
          List.of(),
          LeaseCommands::grant);

  public static final Subcommand REVOKE =
      new Subcommand(
          "lease revoke",
          "LEASE",
          "end a lease (id in hexadecimal) and remove its keys",
          "",
          List.of(),
          LeaseCommands::revoke);

  public static final Subcommand TIME_TO_LIVE =
      new Subcommand(
          "lease timetolive",
          "LEASE",
          "print what is left of a lease",
          "",
          List.of(FlagSpec.toggle("keys", "print the keys attached to it too")),
          LeaseCommands::timeToLive);

  public static final Subcommand LIST =
      new Subcommand("lease list", "", "print all leases", "", List.of(), LeaseCommands::list);

  public static final Subcommand KEEP_ALIVE =
      new Subcommand(
          "lease keep-alive",
          "LEASE",
          "renew a lease again and again, until it is gone",
          "",
          List.of(FlagSpec.toggle("once", "renew it once")),
          LeaseCommands::keepAlive);

  private LeaseCommands() {}

  private static void grant(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("lease grant command needs TTL argument");
    }
    long seconds =
        switch (GoText.integer(invocation.argument(0), 10)) {
          case GoText.Parsed.Value value -> value.number();
          case GoText.Parsed.Wrong wrong ->
              throw CtlFailure.badArguments("bad TTL (" + wrong.why() + ")");
        };
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
    try {
      invocation.print(
          new Printout.LeaseGrant(
              invocation
                  .client()
                  .write(channel -> LeaseGrpc.newBlockingStub(channel).leaseGrant(request))));
    } catch (CtlFailure e) {
      throw wrapped(e, "failed to grant lease");
    }
  }

  private static void revoke(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("lease revoke command needs 1 argument");
    }
    long id = Invocation.leaseId(invocation.argument(0), "arg ");
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
    LeaseRevokeResponse response;
    try {
      response =
          invocation
              .client()
              .write(channel -> LeaseGrpc.newBlockingStub(channel).leaseRevoke(request));
    } catch (CtlFailure e) {
      throw wrapped(e, "failed to revoke lease");
    }
    invocation.print(new Printout.LeaseRevoke(id, response));
  }

  private static CtlFailure wrapped(CtlFailure failure, String what) {
    return failure.exitCode().equals(ExitStatus.ERROR)
        ? CtlFailure.error(what + " (" + failure.text() + ")")
        : failure;
  }

  private static void timeToLive(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("lease timetolive command needs lease ID as argument");
    }
    boolean keys = invocation.flags().on("keys");
    LeaseTimeToLiveRequest request =
        LeaseTimeToLiveRequest.newBuilder()
            .setID(Invocation.leaseId(invocation.argument(0), "arg "))
            .setKeys(keys)
            .build();
    invocation.print(
        new Printout.LeaseTimeToLive(
            invocation
                .client()
                .read(channel -> LeaseGrpc.newBlockingStub(channel).leaseTimeToLive(request)),
            keys));
  }

  private static void list(Invocation invocation) throws CtlFailure, IOException {
    invocation.print(
        new Printout.LeaseList(
            invocation
                .client()
                .read(channel ->
                    LeaseGrpc.newBlockingStub(channel)
                        .leaseLeases(LeaseLeasesRequest.getDefaultInstance()))));
  }

  private static void keepAlive(Invocation invocation) throws CtlFailure, IOException {
    if (invocation.arguments().size() != 1) {
      throw CtlFailure.badArguments("lease keep-alive command needs lease ID as argument");
    }
    long id = Invocation.leaseId(invocation.argument(0), "arg ");
    new LeaseRenewer(invocation, invocation.client(), id).run();
  }
}
