package io.kvorum.node.ctl.v3;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.format.Printout;
import io.kvorum.node.cli.terminal.ChildProcess;
import io.kvorum.node.cli.terminal.Console;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.client.compat.GoText;
import io.kvorum.node.proto.election.CampaignRequest;
import io.kvorum.node.proto.election.ElectionGrpc;
import io.kvorum.node.proto.election.LeaderKey;
import io.kvorum.node.proto.election.LeaderRequest;
import io.kvorum.node.proto.election.LeaderResponse;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.lock.LockGrpc;
import io.kvorum.node.proto.lock.LockRequest;
import io.kvorum.node.proto.lock.LockResponse;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/// `lock` and `elect`. The lock or leadership is held while the command runs.
public final class LockCommands {

  public static final List<Subcommand> ALL =
      List.of(
          Subcommand.of(
                  "lock NAME [COMMAND ...]",
                  "hold a lock while COMMAND runs, or until interrupted",
                  LockCommands::lock,
                  FlagSpec.number(
                      "ttl", 10, "seconds until the lock is released if this process dies"))
              .withDetails(
                  """
                  COMMAND gets ETCD_LOCK_KEY and ETCD_LOCK_REV in its environment, and lock
                  exits with its exit code. If COMMAND has flags, write -- before it.
                  """),
          Subcommand.of(
              "elect NAME [PROPOSAL]",
              "campaign in an election and lead until interrupted, or observe it",
              LockCommands::elect,
              FlagSpec.toggle("listen", "observe the election and print each leader")
                  .withLetter('l')));

  private static final long ELECTION_TTL_SECONDS = 60;

  private LockCommands() {}

  private static void lock(Invocation invocation) throws ClientFailure, IOException {
    if (invocation.arguments().isEmpty()) {
      throw ClientFailure.badArguments(
          "lock takes a lock name argument and an optional command to execute");
    }
    List<String> command = invocation.argumentTexts();
    ByteString name = invocation.arguments().getFirst();
    ExitStatus code = ExitStatus.OK;
    try (var session = LeaseSession.begin(invocation, invocation.flags().number("ttl"))) {
      var request = LockRequest.newBuilder().setName(name).setLease(session.lease()).build();
      LockResponse lock = session.await(channel -> LockGrpc.newBlockingStub(channel).lock(request));
      if (command.size() > 1) {
        code = run(command.subList(1, command.size()), lock, invocation.console());
      } else {
        show(invocation, lock.getKey(), "lock lost on init");
        if (session.awaitEnd() == LeaseSession.End.LEASE_LOST) {
          throw ClientFailure.error("session expired");
        }
      }
    }
    if (!code.equals(ExitStatus.OK)) {
      throw ClientFailure.of(code, "");
    }
  }

  private static ExitStatus run(List<String> command, LockResponse lock, Console console)
      throws ClientFailure, IOException {
    var environment =
        Map.of(
            "ETCD_LOCK_KEY",
            lock.getKey().toStringUtf8(),
            "ETCD_LOCK_REV",
            Long.toString(lock.getHeader().getRevision()));
    try {
      return new ExitStatus(ChildProcess.run(command, environment, console));
    } catch (ChildProcess.CannotStart e) {
      throw ClientFailure.error(
          "exec: " + GoText.quote(command.getFirst()) + ": executable file not found in $PATH");
    }
  }

  /// Prints the key that is held.
  private static void show(Invocation invocation, ByteString key, String lost)
      throws ClientFailure, IOException {
    var request = RangeRequest.newBuilder().setKey(key).build();
    RangeResponse found = invocation.read(KVGrpc.getRangeMethod(), request);
    if (found.getKvsCount() == 0) {
      throw ClientFailure.error(lost);
    }
    invocation.print(new Printout.KeyValues(found));
    invocation.console().output().flush();
  }

  private static void elect(Invocation invocation) throws ClientFailure, IOException {
    List<ByteString> arguments = invocation.arguments();
    if (arguments.size() != 1 && arguments.size() != 2) {
      throw ClientFailure.badArguments(
          "elect takes one election name argument and an optional proposal argument");
    }
    boolean listens = invocation.flags().on("listen");
    if (arguments.size() == 1 && !listens) {
      throw ClientFailure.badArguments("no proposal argument but -l not set");
    }
    if (arguments.size() == 2 && listens) {
      throw ClientFailure.badArguments("proposal given but -l is set");
    }
    try (var session = LeaseSession.begin(invocation, ELECTION_TTL_SECONDS)) {
      if (listens) {
        var request = LeaderRequest.newBuilder().setName(arguments.getFirst()).build();
        listen(invocation, session, request);
      } else {
        campaign(invocation, session, arguments.getFirst(), arguments.getLast());
      }
    }
  }

  private static void campaign(
      Invocation invocation, LeaseSession session, ByteString name, ByteString proposal)
      throws ClientFailure, IOException {
    var request =
        CampaignRequest.newBuilder()
            .setName(name)
            .setLease(session.lease())
            .setValue(proposal)
            .build();
    LeaderKey place =
        session
            .await(channel -> ElectionGrpc.newBlockingStub(channel).campaign(request))
            .getLeader();
    show(invocation, place.getKey(), "elect: session expired");
    if (session.awaitEnd() == LeaseSession.End.LEASE_LOST) {
      throw ClientFailure.error("elect: session expired");
    }
  }

  /// Prints each new leader until the session ends. Fails over to another endpoint if the stream
  /// breaks.
  private static void listen(Invocation invocation, LeaseSession session, LeaderRequest request)
      throws ClientFailure, IOException {
    long printed = 0;
    while (session.isAlive()) {
      Iterator<LeaderResponse> leaders =
          ElectionGrpc.newBlockingStub(invocation.client().stream()).observe(request);
      try {
        while (leaders.hasNext()) {
          LeaderResponse leader = leaders.next();
          if (leader.getKv().getModRevision() > printed) {
            printed = leader.getKv().getModRevision();
            print(invocation, leader);
          }
        }
      } catch (StatusRuntimeException broken) {
        if (session.isAlive()) {
          session.failOver(broken);
        }
      }
    }
    if (session.awaitEnd() == LeaseSession.End.LEASE_LOST) {
      throw ClientFailure.error("elect lost");
    }
  }

  private static void print(Invocation invocation, LeaderResponse leader)
      throws ClientFailure, IOException {
    var found = RangeResponse.newBuilder().setHeader(leader.getHeader()).addKvs(leader.getKv());
    invocation.print(new Printout.KeyValues(found.build()));
    invocation.console().output().flush();
  }
}
