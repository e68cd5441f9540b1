package io.kvorum.node.server;

import io.grpc.stub.StreamObserver;
import io.kvorum.node.datadir.StopReason;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.server.cluster.peer.ClusterProbe;
import io.kvorum.node.server.cluster.peer.PeerPort;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.server.listener.ClientListeners;
import io.kvorum.node.server.member.Member;
import io.kvorum.node.server.pipeline.MemberEvents;
import io.kvorum.node.server.status.LocalStatus;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.process.ProcessExit;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

/// A process with everything but a store: its member joins at once, answers every range with
/// nothing, and ends as the key that was asked for last says (`removed`, `damaged`, `defect`,
/// `hang`, `allocate`, `leak`, or the words of a failed disk).
public final class FakeMemberMain {

  private FakeMemberMain() {}

  public static void main(String[] args) {
    ClusterProbe silent =
        (_, _, _, _) -> new ClusterProbe.Answer.Silent(List.of("nobody asked"), true, false);
    ProcessExit.now(
        new NodeLauncher(FakeMemberMain::start, silent).run(List.of(args), System.getenv()).code());
  }

  private static Member start(
      MemberConfig config, PeerPort port, ClientListeners listeners, MemberEvents events)
      throws IOException {
    Files.writeString(config.directories().log().resolve("segment"), "x");
    Files.writeString(config.directories().state().resolve("CURRENT"), "x");
    events.opened();
    var member = new TrialMember(config, listeners);
    listeners.open(
        List.of(new Ends(events, member).bindService()),
        _ -> CompletableFuture.completedFuture(HttpAnswer.notFound()),
        member,
        _ -> true);
    return member;
  }

  private static final class Ends extends KVGrpc.KVImplBase {
    private final MemberEvents events;
    private final TrialMember member;
    private Object[] kept = {};

    Ends(MemberEvents events, TrialMember member) {
      this.events = events;
      this.member = member;
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      observer.onNext(RangeResponse.getDefaultInstance());
      observer.onCompleted();
      switch (request.getKey().toStringUtf8()) {
        case "removed" -> events.stopping(new StopReason.Removed());
        case "damaged" -> events.stopping(new StopReason.Damaged(new IOException("a bad block")));
        case "defect" ->
            Thread.ofPlatform()
                .start(() -> {
                  throw new IllegalStateException("a defect");
                });
        case "allocate" -> kept = new Object[1 << 30];
        case "leak" -> Thread.ofPlatform().start(this::fillHeap);
        case "hang" -> member.hangs = true;
        case String text when text.contains(" ") ->
            events.stopping(new StopReason.DiskFailed(new IOException(text)));
        case String _ -> {}
      }
    }

    private void fillHeap() {
      while (true) {
        kept = new Object[] {kept, new byte[1_000]};
      }
    }
  }

  private static final class TrialMember implements Member, LocalStatus {
    private final MemberConfig config;
    private final ClientListeners listeners;
    private final MemberCounters counters = new MemberCounters();
    private volatile boolean hangs;

    TrialMember(MemberConfig config, ClientListeners listeners) {
      this.config = config;
      this.listeners = listeners;
    }

    @Override
    public LocalStatus status() {
      return this;
    }

    @Override
    public void close(boolean graceful) {
      while (hangs) {
        java.util.concurrent.locks.LockSupport.park();
      }
      listeners.close(graceful ? 1_000 : 0);
      LoggerFactory.getLogger(TrialMember.class).info("a member's parts log until they are closed");
    }

    @Override
    public Summary currentStatus() {
      var identity = config.identity();
      return new Summary(
          identity.clusterId(),
          identity.memberId(),
          identity.memberId(),
          false,
          1,
          1,
          1,
          1,
          0,
          0,
          0,
          0,
          Optional.empty(),
          List.of(),
          0,
          0,
          1,
          1,
          0,
          0,
          0,
          0,
          0);
    }

    @Override
    public MemberCounters counters() {
      return counters;
    }

    @Override
    public boolean certificatesAreUsers() {
      return false;
    }

    @Override
    public CompletableFuture<Probe> probe(boolean linearizable) {
      return CompletableFuture.completedFuture(new Probe.Healthy());
    }
  }
}
