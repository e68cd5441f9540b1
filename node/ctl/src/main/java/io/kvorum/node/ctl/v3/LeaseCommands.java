package io.kvorum.node.ctl.v3;

import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// The `lease` commands.
public final class LeaseCommands {

  public static final List<Subcommand> ALL =
      List.of(
          Subcommand.of("lease grant TTL", "create a lease of TTL seconds", LeaseCommands::grant),
          Subcommand.of(
              "lease revoke LEASE",
              "revoke a lease (hexadecimal ID) and delete its keys",
              LeaseCommands::revoke),
          Subcommand.of(
              "lease timetolive LEASE",
              "show the remaining time of a lease",
              LeaseCommands::timeToLive,
              FlagSpec.toggle("keys", "also list the attached keys")),
          Subcommand.of("lease list", "list all leases", LeaseCommands::list),
          Subcommand.of(
              "lease keep-alive LEASE",
              "keep renewing a lease",
              LeaseCommands::keepAlive,
              FlagSpec.toggle("once", "renew it once and exit")));

  private LeaseCommands() {}

  private static void grant(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "lease grant command needs TTL argument");
    long seconds =
        GoText.integer(
            invocation.argument(0), 10, why -> ClientFailure.badArguments("bad TTL (" + why + ")"));
    var request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
    try {
      var lease = invocation.write(LeaseGrpc.getLeaseGrantMethod(), request);
      invocation.print(
          lease, "lease %016x granted with TTL(%ds)".formatted(lease.getID(), lease.getTTL()));
    } catch (ClientFailure e) {
      throw wrapped(e, "failed to grant lease");
    }
  }

  private static void revoke(Invocation invocation) throws ClientFailure, IOException {
    long id = leaseId(invocation, "lease revoke command needs 1 argument");
    var request = LeaseRevokeRequest.newBuilder().setID(id).build();
    try {
      var response = invocation.write(LeaseGrpc.getLeaseRevokeMethod(), request);
      invocation.print(response, "lease %016x revoked".formatted(id));
    } catch (ClientFailure e) {
      throw wrapped(e, "failed to revoke lease");
    }
  }

  private static ClientFailure wrapped(ClientFailure failure, String what) {
    return failure.exitCode().equals(ExitStatus.ERROR)
        ? ClientFailure.error(what + " (" + failure.text() + ")")
        : failure;
  }

  private static void timeToLive(Invocation invocation) throws ClientFailure, IOException {
    long id = leaseId(invocation, "lease timetolive command needs lease ID as argument");
    boolean keys = invocation.flags().on("keys");
    var request = LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build();
    var response = invocation.read(LeaseGrpc.getLeaseTimeToLiveMethod(), request);
    invocation.print(new Printout.LeaseTimeToLive(response, keys));
  }

  private static void list(Invocation invocation) throws ClientFailure, IOException {
    var request = LeaseLeasesRequest.getDefaultInstance();
    var response = invocation.read(LeaseGrpc.getLeaseLeasesMethod(), request);
    var lines = new ArrayList<>(List.of("found " + response.getLeasesCount() + " leases"));
    response.getLeasesList().forEach(lease -> lines.add("%016x".formatted(lease.getID())));
    invocation.print(response, lines);
  }

  private static void keepAlive(Invocation invocation) throws ClientFailure, IOException {
    long id = leaseId(invocation, "lease keep-alive command needs lease ID as argument");
    invocation.followOneCluster();
    new LeaseRenewer(invocation, invocation.client(), id).run();
  }

  private static long leaseId(Invocation invocation, String ifMissing) throws ClientFailure {
    invocation.requireArguments(1, ifMissing);
    return leaseId(invocation.argument(0), "arg ");
  }

  /// Parses a hexadecimal lease ID. `source` goes into etcdctl's error message.
  static long leaseId(String text, String source) throws ClientFailure {
    return GoText.integer(
        text,
        16,
        why ->
            ClientFailure.badArguments(
                "bad lease ID " + source + "(" + why + "), expecting ID in Hex"));
  }
}
