package io.kvorum.node.agent.migration;

import io.kvorum.node.agent.v2.V2Probe;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.SecondClusterFlags;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.cli.terminal.ShutdownSignals;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.client.compat.ExitStatus;
import io.kvorum.node.client.identity.FollowedCluster;
import io.kvorum.node.client.keys.KeySpan;
import io.kvorum.node.client.keys.RemoteStore;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.standby.CutOverRequest;
import io.kvorum.node.proto.standby.GetStandbyRequest;
import io.kvorum.node.proto.standby.StandbyGrpc;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyRecord.Phase;
import io.kvorum.node.proto.standby.StandbyRecord.Problem;
import io.kvorum.node.proto.standby.StandbyState;
import io.kvorum.node.standby.Agent;
import io.kvorum.node.standby.CoordinatorRules;
import io.kvorum.node.standby.CoordinatorRules.Next;
import io.kvorum.node.standby.Phases;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/// `migrate`: an agent of a live migration, and its coordinator where there is no operator.
public final class MigrateCommands {
  private static final Duration IDLE = Duration.ofMillis(10);
  private static final Duration POLL = Duration.ofMillis(50);

  /// Within the 30 s that Kubernetes gives a Pod to stop.
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(25);

  public static final Subcommand FOLLOW =
      Subcommand.of(
              "migrate follow SOURCE",
              "keep a standby equal to a running etcd (3.4 or later) or Kvorum",
              MigrateCommands::follow,
              FlagSpec.text("node", "", "name of this machine; default: its host name"),
              FlagSpec.text("work-dir", "/tmp", "room for the changes that wait to be copied"),
              FlagSpec.text("result-file", "", "write the result to this file as JSON"))
          .withFlags(SecondClusterFlags.accessFlags("source-", "the source"))
          .withDetails(
              """
              SOURCE is the source's endpoints, and --endpoints are the standby's. Run it on two
              machines, so that one can lift the fence if the other is lost. Start both first:
                migrate follow OLD --endpoints NEW
                restore OLD --from-store --data-dir DIR --name ...    then start that member
                migrate cut-over --endpoints NEW
              It exits after the cut-over, once no client can renew a lease at the source.
              """);

  public static final Subcommand CUT_OVER =
      Subcommand.of(
              "migrate cut-over",
              "fence the source, and let its standby take writes",
              MigrateCommands::cutOver,
              FlagSpec.duration(
                  "max-pause",
                  "10s",
                  "roll back if the standby is not open this long after the fence"),
              FlagSpec.toggle(
                  "accept-weak-fence",
                  "fence etcd 3.4 or 3.5, which takes deletions again once a request exceeds its quota"),
              FlagSpec.toggle(
                  "without-witness",
                  "need only one agent; if it is lost, the source stays fenced until another starts"),
              FlagSpec.toggle(
                  "without-fence",
                  "promote the standby of a lost source; shut that down, or you risk split brain"),
              FlagSpec.toggle(
                  "without-probe",
                  "with --without-fence: even if no agent can ask the source, or after a split brain"))
          .withDetails(
              """
              `migrate follow` must run. Ctrl-C rolls back, unless the standby is open already.
              --without-fence does not check whether the source was itself a standby or DRAINING,
              or has another successor. Shut down every cluster that takes these clients' writes
              or renews their leases, or you risk split brain.
              """);

  public static final Subcommand STATUS =
      Subcommand.of(
          "migrate status",
          "show how far a standby has followed its source",
          MigrateCommands::status);

  public static final Subcommand FENCE =
      Subcommand.of(
              "migrate fence",
              "stop all writes to a cluster, before you move its data back",
              MigrateCommands::fence)
          .withDetails(
              "It raises the alarm CORRUPT, and `alarm disarm` undoes that. Leases are still renewed.");

  private MigrateCommands() {}

  private static void follow(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(1, "migrate follow needs the endpoints of the source");
    FlagValues flags = invocation.flags();
    String node =
        flags.isSet("node") ? flags.text("node") : InetAddress.getLocalHost().getHostName();
    var agent =
        new Agent(
            new RemoteStores(invocation),
            new SecureRandom().nextLong() | 1,
            node,
            Agent.PART_BYTES);
    AtomicBoolean stopped = stopSignal();
    while (!agent.isDone()) {
      if (stopped.get()) {
        agent.stop();
      }
      if (!agent.step()) {
        LockSupport.parkNanos(IDLE.toNanos());
      }
    }
    if (agent.standby().getRecord().getPhase() != Phase.OPEN) {
      throw ClientFailure.of(ExitStatus.INTERRUPTED, "stopped; run it again to resume");
    }
    requireImport(agent.standby());
    if (flags.isSet("result-file")) {
      Files.writeString(Path.of(flags.text("result-file")), "{}");
    }
  }

  private static AtomicBoolean stopSignal() {
    var stopped = new AtomicBoolean();
    ShutdownSignals.listen(() -> stopped.set(true), STOP_TIMEOUT);
    return stopped;
  }

  private static StandbyState requireImport(StandbyState state) throws ClientFailure {
    if (state.getRecord().getPhase() == Phase.OPEN && state.getVersion() == 0) {
      throw ClientFailure.error(
          "the cluster at --endpoints is not a standby; create one with restore --from-store");
    }
    return state;
  }

  private static StandbyState read(Client client) throws ClientFailure, IOException {
    return requireImport(
        client.read(StandbyGrpc.getGetMethod(), GetStandbyRequest.getDefaultInstance()));
  }

  private static void cutOver(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "migrate cut-over takes no arguments");
    FlagValues flags = invocation.flags();
    CutOverRequest request =
        CutOverRequest.newBuilder()
            .setId(UUID.randomUUID().toString())
            .setMaxPauseMillis(flags.duration("max-pause").toMillis())
            .setWitness(
                flags.on("without-witness")
                    ? CutOverRequest.Witness.NONE
                    : CutOverRequest.Witness.OTHER_NODE)
            .setWithoutFence(flags.on("without-fence"))
            .setWithoutProbe(flags.on("without-fence") && flags.on("without-probe"))
            .build();
    try (Client client = open(invocation)) {
      if (!request.getWithoutFence()
          && client
                  .read(ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
                  .getMembersCount()
              < 3) {
        invocation.printError(
            "Warning: the standby has fewer than three members. If one is lost now, the source can stay fenced until it is back.");
      }
      if (!request.getWithoutFence() && Phases.fenceExposesUsers(read(client))) {
        invocation.printError(
            "Warning: while etcd 3.4 or 3.5 is fenced, any of its users can grant itself the role root, or lift the fence. Shut it down soon after the cut-over.");
      }
      StandbyRecord record =
          coordinate(client, request, flags.on("accept-weak-fence"), invocation.console().errors());
      if (!request.getWithoutFence()) {
        invocation.println(
            "The source was fenced %d ms ago. Its clients cannot write until you move them here. Then shut it down."
                .formatted(System.currentTimeMillis() - record.getFencedUnixMillis()));
      }
    }
  }

  /// Once the request may have begun, it outlasts failures: only the record tells how it ends.
  private static StandbyRecord coordinate(
      Client client, CutOverRequest request, boolean acceptsWeakFence, ConsoleOutput progress)
      throws ClientFailure, IOException {
    AtomicBoolean stopped = stopSignal();
    CoordinatorRules.Seen seen = null;
    for (String said = ""; ; LockSupport.parkNanos(POLL.toNanos())) {
      Next next;
      try {
        long at = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        seen = CoordinatorRules.Seen.of(seen, read(client), at);
        // An agent may report the version only after the request has begun.
        String version = seen.state().getRecord().getSource().getVersion();
        if (stopped.get()) {
          next = CoordinatorRules.cancel(seen, request, "it was canceled");
        } else if (Phases.hasWeakFence(version)
            && !request.getWithoutFence()
            && !acceptsWeakFence) {
          next =
              CoordinatorRules.cancel(
                  seen,
                  request,
                  "before 3.6, a fenced etcd takes deletions again once a request exceeds its quota, so no member may be nearly full; upgrade it, or add --accept-weak-fence");
        } else {
          next = CoordinatorRules.next(seen, request);
        }
        if (next instanceof Next.Write(StandbyRecord record, _)) {
          var _ =
              client.read(
                  StandbyGrpc.getUpdateMethod(), CoordinatorRules.update(seen.state(), record));
        }
      } catch (ClientFailure e) {
        if (seen == null) {
          throw e;
        }
        next = new Next.Wait("the standby does not answer, so the result is unknown: " + e.text());
      }
      if (next instanceof Next.Failed) {
        throw ClientFailure.error(next.message());
      }
      if (!next.message().equals(said)) {
        said = next.message();
        progress.line(said);
        progress.flush();
      }
      if (next instanceof Next.Succeeded) {
        return Objects.requireNonNull(seen).state().getRecord();
      }
    }
  }

  private static Client open(Invocation invocation) throws ClientFailure, IOException {
    return invocation.open(
        invocation.settings(), FollowedCluster.inTurn(invocation.settings().endpoints()));
  }

  private static void status(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "migrate status takes no arguments");
    try (Client client = open(invocation)) {
      StandbyState state = read(client);
      StandbyRecord record = state.getRecord();
      invocation.println(
          "%s at revision %d; %s"
              .formatted(
                  record.getPhase(),
                  state.getRevision(),
                  record.getCompleteUnixMillis() == 0
                      ? "no agent has compared it with its source yet"
                      : "it has the source's writes before "
                          + Instant.ofEpochMilli(record.getCompleteUnixMillis())));
      if (record.getProblem() != Problem.NONE) {
        throw ClientFailure.error(record.getProblem() + ": " + record.getMessage());
      }
      if (!Phases.takesWrites(record) && !record.getMessage().isEmpty()) {
        invocation.printError("Warning: " + record.getMessage());
      }
      long ageMillis = System.currentTimeMillis() - record.getCompleteUnixMillis();
      if (!Phases.takesWrites(record) && ageMillis > CoordinatorRules.MAX_SILENCE.toMillis()) {
        throw ClientFailure.error("the standby may be far behind; check that migrate follow runs");
      }
    }
  }

  private static void fence(Invocation invocation) throws ClientFailure, IOException {
    invocation.requireArguments(0, "migrate fence takes no arguments");
    try (Client client = open(invocation)) {
      if (client
          .read(MaintenanceGrpc.getAlarmMethod(), AlarmRequest.getDefaultInstance())
          .getAlarmsList()
          .stream()
          .map(AlarmMember::getMemberID)
          .anyMatch(id -> Phases.isFence(id) && id != Phases.fence(0))) {
        throw ClientFailure.error(
            "a cut-over has fenced this cluster already, so its data may be outdated; use its successor");
      }
      ClientConfig settings = invocation.settings();
      Optional<String> v2 =
          new V2Probe(client.stream(), client.endpoint(), settings.tls(), settings.commandTimeout())
              .served()
              .obstacle(
                  "the cluster",
                  "which etcd does not restore from a snapshot",
                  "move them out and delete them here");
      if (v2.isPresent()) {
        throw ClientFailure.error(v2.orElseThrow());
      }
      var _ =
          client.read(
              MaintenanceGrpc.getAlarmMethod(), SourceConnection.fence(Phases.fence(0), true));
      invocation.println(
          "The cluster is fenced at revision %d."
              .formatted(new RemoteStore(client, KeySpan.EVERYTHING).revision()));
    }
  }
}
