package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.client.identity.Addressee;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// The `endpoint` commands, which query all endpoints concurrently.
public final class EndpointCommands {

  static final FlagSpec CLUSTER =
      FlagSpec.toggle("cluster", "use the client URLs of all members instead of --endpoints");

  public static final List<Subcommand> ALL =
      List.of(
          Subcommand.of(
              "endpoint health",
              "check that each endpoint can commit a proposal",
              EndpointCommands::health,
              CLUSTER),
          Subcommand.of(
              "endpoint status",
              "show each endpoint's version, database size and Raft status",
              EndpointCommands::status,
              CLUSTER),
          Subcommand.of(
              "endpoint hashkv",
              "show the hash of each endpoint's key-value history",
              EndpointCommands::hash,
              CLUSTER,
              FlagSpec.number("rev", "hash up to this revision; 0 means the latest")));

  /// The key that the health check reads. It need not exist.
  private static final ByteString PROBE = ByteString.copyFromUtf8("health");

  private EndpointCommands() {}

  @FunctionalInterface
  private interface Call<T> {
    T on(Client client) throws ClientFailure, IOException;
  }

  private static void health(Invocation invocation) throws ClientFailure, IOException {
    List<Client> given = invocation.client().each();
    List<Client> clients;
    try {
      clients = clients(invocation);
    } catch (ClientFailure noList) {
      throw ClientFailure.error(noList.text() + Incompatibilities.at(given));
    }
    var healths =
        callEach(invocation, clients, "health", new ArrayList<>(), EndpointCommands::probe);
    if (invocation.plain()) {
      printHealth(invocation, healths);
    } else {
      invocation.print(new Printout.EndpointHealth(healths));
    }
    if (!healths.stream().allMatch(Printout.Health::healthy)) {
      throw ClientFailure.error("unhealthy cluster" + Incompatibilities.at(clients));
    }
  }

  private static void printHealth(Invocation invocation, List<Printout.Health> healths)
      throws ConsoleOutput.Closed {
    for (Printout.Health health : healths) {
      if (health.healthy()) {
        invocation.println(
            "%s is healthy: successfully committed proposal: took = %s"
                .formatted(health.endpoint(), GoText.duration(health.tookNanos())));
      } else {
        invocation.printError(
            "%s is unhealthy: failed to commit proposal: %s"
                .formatted(health.endpoint(), health.error()));
      }
    }
  }

  private static Printout.Health probe(Client client) throws IOException {
    String endpoint = client.endpoint().text();
    long start = System.nanoTime();
    String error = "";
    try {
      var request = RangeRequest.newBuilder().setKey(PROBE).build();
      client.read(KVGrpc.getRangeMethod(), request);
    } catch (ClientFailure e) {
      // "Permission denied" shows that the member works.
      error = e.type() == ErrorType.PERMISSION_DENIED ? "" : e.text();
    }
    long took = System.nanoTime() - start;
    if (error.isEmpty()) {
      error = alarms(client);
    }
    return new Printout.Health(endpoint, error.isEmpty(), took, error);
  }

  private static String alarms(Client client) throws IOException {
    try {
      var active = new StringBuilder();
      for (AlarmMember alarm : MaintenanceCommands.alarms(client).getAlarmsList()) {
        active.append(alarm.getAlarm().name()).append(' ');
      }
      return active.isEmpty() ? "" : "Active Alarm(s): " + active;
    } catch (ClientFailure e) {
      return "Unable to fetch the alarm list";
    }
  }

  private static void status(Invocation invocation) throws ClientFailure, IOException {
    var errors = new ArrayList<String>();
    var statuses =
        callEach(
            invocation,
            clients(invocation),
            "status",
            errors,
            client -> new Printout.Status(client.endpoint().text(), status(client)));
    invocation.print(new Printout.EndpointStatus(statuses));
    if (!errors.isEmpty()) {
      throw ClientFailure.error("");
    }
  }

  static StatusResponse status(Client client) throws ClientFailure, IOException {
    return client.read(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  private static void hash(Invocation invocation) throws ClientFailure, IOException {
    var request = HashKVRequest.newBuilder().setRevision(invocation.flags().number("rev")).build();
    var errors = new ArrayList<String>();
    Call<Printout.Hash> hash =
        client ->
            new Printout.Hash(
                client.endpoint().text(), client.read(MaintenanceGrpc.getHashKVMethod(), request));
    invocation.print(
        new Printout.EndpointHash(callEach(invocation, clients(invocation), "hash", errors, hash)));
    if (!errors.isEmpty()) {
      throw ClientFailure.error(errors.getLast());
    }
  }

  /// One client per endpoint: those given, or with `--cluster` those of all members.
  static List<Client> clients(Invocation invocation) throws ClientFailure, IOException {
    if (!invocation.flags().on("cluster")) {
      return invocation.client().each();
    }
    var clients = new ArrayList<Client>();
    try {
      MemberListResponse list = MemberCommands.list(invocation.client(), true);
      for (Member member : list.getMembersList()) {
        for (String url : member.getClientURLsList()) {
          clients.add(
              invocation
                  .client()
                  .of(List.of(ClientConfig.endpoint(url)), Addressee.advertising(list, url)));
        }
      }
    } catch (ClientFailure e) {
      throw ClientFailure.error(
          "failed to fetch endpoints from etcd cluster member list: " + e.text());
    }
    return clients;
  }

  /// Calls all endpoints concurrently and returns the results of those that succeed. Each failure
  /// is printed and added to `errors`.
  private static <T> List<T> callEach(
      Invocation invocation, List<Client> clients, String what, List<String> errors, Call<T> call)
      throws ClientFailure, IOException {
    List<Future<T>> calls;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      calls = clients.stream().map(client -> threads.submit(() -> call.on(client))).toList();
    }
    var results = new ArrayList<T>();
    for (int i = 0; i < clients.size(); i++) {
      Future<T> done = calls.get(i);
      if (done.state() == Future.State.SUCCESS) {
        results.add(done.resultNow());
      } else if (done.exceptionNow() instanceof ClientFailure failure) {
        errors.add(failure.text());
        invocation.printError(
            "Failed to get the %s of endpoint %s (%s)"
                .formatted(what, clients.get(i).endpoint().text(), failure.text()));
      } else {
        throw new IOException(done.exceptionNow());
      }
    }
    return results;
  }
}
