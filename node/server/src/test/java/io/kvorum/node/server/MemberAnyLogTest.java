package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.node.core.kv.AnyCommands;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Alarm;
import io.kvorum.node.core.kv.model.AuthCommand;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.core.raft.HardState;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.MembershipChange;
import io.kvorum.node.core.replica.Answer;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.server.cluster.peer.Forger;
import io.kvorum.node.server.member.MemberBackend;
import io.kvorum.node.server.pipeline.PendingCall;
import io.kvorum.node.storage.log.DiskLog;
import io.kvorum.node.storage.log.SegmentDirectory;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nothing that enters a log ends a member, or keeps one from starting.
@Tag("slow")
final class MemberAnyLogTest {
  private static final long UNKNOWN_MEMBER = 0x99;

  /// Of all members, and of all types that do not end by themselves.
  private static final List<Alarm> ALARMS =
      LongStream.rangeClosed(1, 3)
          .boxed()
          .flatMap(member ->
              Stream.of(Alarm.Type.NO_SPACE, Alarm.Type.CORRUPT, Alarm.Type.CORRUPT_MEMBER)
                  .map(type -> new Alarm(member, type)))
          .toList();

  /// What random commands hardly ever come to: every member is accused, and nobody may do anything.
  private static final List<Command> SHUTTING =
      Stream.<Command>concat(
              ALARMS.stream()
                  .map(alarm ->
                      new Command.AlarmRequest(
                          Alarm.Action.ACTIVATE, alarm.memberId(), alarm.type())),
              Stream.of(
                  new AuthCommand.UserAdd("root", "no hash", false),
                  new AuthCommand.RoleAdd("root"),
                  new AuthCommand.GrantRole("root", "root"),
                  new AuthCommand.Enable()))
          .toList();

  @TempDir Path directory;

  @Test
  void commandsThatCannotBeRead_areRejectedByTheLeader_whichGoesOn() throws Exception {
    NoisyLoggers.muteAsAMemberDoes();
    var grpc = Logger.getLogger("io.grpc");
    var failures = new Failures();
    grpc.addHandler(failures);
    try (var cluster = LocalCluster.started(directory, 3)) {
      LocalCluster.Node leader = cluster.leader();
      long other = cluster.follower().id();
      var commands = new AnyCommands(new SplittableRandom(1));
      for (int sequence = 1; sequence <= 50; sequence++) {
        byte[] command = commands.next();
        if (CommandCodec.problem(command).isPresent()) {
          var forward = new PeerMessage.Forward(1, sequence, 0, List.<byte[]>of(command));
          Status answer = Forger.send(leader, other, forward);
          assertThat(answer.getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
          assertThat(answer.getDescription()).startsWith("not a valid log command: ");
        }
      }
      assertServes(cluster);
    } finally {
      grpc.removeHandler(failures);
    }
    assertThat(failures.causes).isEmpty();
  }

  /// What gRPC would write to a member's log with a stack trace.
  private static final class Failures extends Handler {
    private final Queue<Throwable> causes = new ConcurrentLinkedQueue<>();

    /// Other classes run at the same time. The threads of the members descend from the test's.
    private final ThreadLocal<@Nullable Boolean> isOfThisTest = new InheritableThreadLocal<>();

    Failures() {
      isOfThisTest.set(true);
    }

    @Override
    public void publish(LogRecord entry) {
      if (entry.getThrown() != null && isOfThisTest.get() != null) {
        causes.add(entry.getThrown());
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  /// The API rejects such an addition, but a peer may forward one.
  @Test
  void memberThatNobodyCanDial_isRemovedAgain_alsoAfterARestart() throws Exception {
    try (var cluster = LocalCluster.startedWithSteadyLeader(directory, 3)) {
      LocalCluster.Node leader = cluster.leader();
      byte[] addition = addition("http://127.0.0.1:99999");
      long term = leader.maintenance().status(StatusRequest.getDefaultInstance()).getRaftTerm();
      var forward = new PeerMessage.ForwardMembership(1, 1, term, addition);
      assertThat(Forger.send(leader, cluster.follower().id(), forward)).isEqualTo(Status.OK);
      for (LocalCluster.Node node : cluster.nodes()) {
        Await.until("the addition is known", LocalCluster.BOUND, () -> members(node) == 4);
      }
      cluster.nodes().forEach(LocalCluster.Node::kill);
      cluster.nodes().forEach(LocalCluster.Node::resume);
      cluster.nodes().forEach(LocalCluster.Node::awaitOpen);
      assertThat(members(leader)).isEqualTo(4);
      var removal = MemberRemoveRequest.newBuilder().setID(UNKNOWN_MEMBER).build();
      assertThat(leader.cluster().memberRemove(removal).getMembersCount()).isEqualTo(3);
      assertServes(cluster);
    }
  }

  private static int members(LocalCluster.Node node) {
    return node.cluster().memberList(MemberListRequest.getDefaultInstance()).getMembersCount();
  }

  private static byte[] addition(String url) throws IOException {
    var context = new ByteArrayOutputStream();
    var out = new DataOutputStream(context);
    out.writeByte(1);
    out.writeLong(7);
    out.writeInt(1);
    out.writeShort(1);
    out.writeUTF(url);
    return new MembershipChange.AddVoter(new MemberId(UNKNOWN_MEMBER), context.toByteArray())
        .encode();
  }

  @Test
  void membersWithWhateverInTheirLog_startAgainAndAgain_andAreTheSame() {
    Seeds.forEachSeed(
        1,
        (seed, random) -> {
          Path home = directory.resolve("seed" + seed);
          try (var cluster = LocalCluster.started(home, 3)) {
            LocalCluster.Node leader = cluster.leader();
            List<LocalCluster.Node> others =
                cluster.nodes().stream().filter(node -> node != leader).toList();
            others.forEach(LocalCluster.Node::kill);
            leader.kill();
            writeWhatever(leader, new AnyCommands(random));
            // Of these two only the first can lead, so that its log becomes that of all.
            leader.resume();
            others.getFirst().resume();
            leader.awaitOpen();
            others.getLast().resume();
            others.forEach(LocalCluster.Node::awaitOpen);
            restart(cluster);
            assertShut(cluster);
            admitClients(cluster);
            assertServes(cluster);
            restart(cluster);
            assertServes(cluster);
          }
        });
  }

  private static void restart(LocalCluster cluster) {
    cluster.nodes().forEach(LocalCluster.Node::kill);
    cluster.nodes().forEach(LocalCluster.Node::resume);
    cluster.nodes().forEach(LocalCluster.Node::awaitOpen);
  }

  /// Adds entries to the log of the last leader, as of a later term in which it led.
  private static void writeWhatever(LocalCluster.Node node, AnyCommands commands) {
    var identity = new LogIdentity(node.clusterId(), node.id());
    try (DiskLog keeper =
        DiskLog.open(new SegmentDirectory(node.logDirectory()), LogOptions.DEFAULT, identity)) {
      Log log = keeper.log();
      HardState before = log.recovered().hardState();
      long term = before.term() + 10;
      var entries = new ArrayList<Entry>();
      long index = log.lastIndex();
      while (entries.size() < 300) {
        EntryType type = entries.size() % 20 == 0 ? EntryType.MEMBERSHIP : EntryType.COMMAND;
        entries.add(new Entry(term, ++index, type, commands.next()));
      }
      for (Command command : SHUTTING) {
        byte[] data = CommandCodec.encode(index, command);
        entries.add(new Entry(term, ++index, EntryType.COMMAND, data));
      }
      log.append(entries, new HardState(term, new MemberId(node.id()), before.commit()));
      log.sync();
    }
  }

  private static void assertShut(LocalCluster cluster) {
    for (LocalCluster.Node node : cluster.nodes()) {
      var backend = (MemberBackend) node.status();
      Await.until(
          "the end of the log is applied",
          LocalCluster.BOUND,
          () -> backend.accounts().enabled() && alarms(backend).containsAll(ALARMS));
    }
  }

  /// Ends what the log has begun that keeps clients out: authentication, and alarms.
  private static void admitClients(LocalCluster cluster) {
    Await.until(
        "clients are let in",
        LocalCluster.BOUND,
        () -> {
          var backend = (MemberBackend) cluster.leader().status();
          for (Alarm alarm : alarms(backend)) {
            propose(
                backend,
                new Command.AlarmRequest(Alarm.Action.DEACTIVATE, alarm.memberId(), alarm.type()));
          }
          if (backend.accounts().enabled()) {
            propose(backend, new AuthCommand.Disable());
          }
          return alarms(backend).isEmpty() && !backend.accounts().enabled();
        });
  }

  private static List<Alarm> alarms(MemberBackend backend) {
    try (ReadView view = backend.retainView()) {
      return view.alarms();
    }
  }

  private static void propose(MemberBackend backend, Command command) {
    backend.propose(
        command,
        new PendingCall() {
          @Override
          protected void answered(Answer answer) {}
        });
  }

  private static void assertServes(LocalCluster cluster) {
    for (LocalCluster.Node node : cluster.nodes()) {
      putUntilDone(node, "key", "of " + node.id());
      assertThat(get(node, "key")).isEqualTo("of " + node.id());
    }
    long revision = Calls.range(cluster.node(1), "key").getHeader().getRevision();
    var request = HashKVRequest.newBuilder().setRevision(revision).build();
    List<Integer> hashes =
        cluster.nodes().stream()
            .filter(node -> !get(node, "key").isEmpty())
            .map(node -> node.maintenance().hashKV(request))
            .map(HashKVResponse::getHash)
            .distinct()
            .toList();
    assertThat(hashes).hasSize(1);
  }
}
