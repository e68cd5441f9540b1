package io.kvorum.node.server.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.net.limits.RequestLimit;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The way to a member that accepts streams when the test wants it to.
@Timeout(600)
final class PeerLinkTest {
  private static final int PORT = 2380;
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final InetSocketAddress address =
      new InetSocketAddress(InetAddress.ofLiteral(Loopback.next(PORT)), PORT);
  private final PeerPort member =
      new PeerPort(
          Machine.ofProcess(),
          new MemberConfig.Peers(List.of(address), false, List.of(), true, false, Optional.empty()),
          1_500_000);
  private final PeerPort own =
      new PeerPort(
          Machine.ofProcess(),
          new MemberConfig.Peers(List.of(), false, List.of(), true, false, Optional.empty()),
          1_500_000);
  private final BlockingQueue<StreamObserver<Handshake>> streams = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> told = new LinkedBlockingQueue<>();

  private void listen() {
    member.serve(
        new PeerGrpc.PeerImplBase() {
          @Override
          public StreamObserver<MessageBatch> deliver(StreamObserver<Handshake> stream) {
            streams.add(stream);
            return new IgnoredBatches();
          }
        }.bindService());
  }

  private void link(String url) {
    var loop = own.loops().next();
    var channels = new PeerChannels(own.loops(), loop, Optional.empty());
    loop.execute(() ->
        new PeerLink(
                new MemberId(2),
                List.of(URI.create(url)),
                loop,
                channels,
                Metadata::new,
                new Told())
            .dialer()
            .start());
  }

  private final class Told implements PeerLink.Owner {
    @Override
    public void conflictReportedBy(MemberId peer, String conflict) {
      told.add(conflict);
    }

    @Override
    public void connected(MemberId peer) {
      told.add("connected");
    }

    @Override
    public void disconnected(MemberId peer) {
      told.add("disconnected");
    }

    @Override
    public void unreachable(MemberId peer) {}

    @Override
    public void removalReportedBy(MemberId peer) {}

    @Override
    public void superseded(MemberId peer, String conflict) {}

    @Override
    public int warmCallsPerSecond() {
      return 0;
    }

    @Override
    public void sent(MemberId peer, long bytes) {}

    @Override
    public void dropped(MemberId peer, int envelopes) {}
  }

  private <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    T next = queue.poll(BOUND.toSeconds(), TimeUnit.SECONDS);
    assertThat(next).isNotNull();
    return next;
  }

  /// Accepts streams until the link reports. It replaces those that are accepted too late.
  private void handshake() {
    Await.until(
        "the link reports",
        BOUND,
        () -> {
          Optional.ofNullable(streams.poll())
              .ifPresent(stream -> stream.onNext(Handshake.getDefaultInstance()));
          return !told.isEmpty();
        });
  }

  @AfterEach
  void close() {
    own.close();
    member.close();
  }

  /// What is forwarded to a leader goes on one, what confirms reads on the other: a member that had
  /// only one of them lost requests of its clients.
  @Test
  void member_isConnected_whileBothStreamsStand() throws Exception {
    listen();
    String url = "http://" + address.getHostString() + ":" + PORT;
    // The first call of a JVM can take longer than a link waits.
    var _ =
        new GrpcClusterProbe()
            .ask(List.of(URI.create(url)), Optional.empty(), BOUND.toMillis(), _ -> true);
    link(url);
    StreamObserver<Handshake> first = next(streams);
    first.onNext(Handshake.getDefaultInstance());
    StreamObserver<Handshake> second = next(streams);
    second.onError(Status.UNAVAILABLE.asRuntimeException());
    handshake();
    assertThat(next(told)).isEqualTo("connected");
    first.onError(Status.UNAVAILABLE.asRuntimeException());
    assertThat(next(told)).isEqualTo("disconnected");
    handshake();
    assertThat(next(told)).isEqualTo("connected");
  }

  @Test
  void firstAttempts_leaveAStartingMemberSecondsForItsHandshakes() throws Exception {
    listen();
    long begun = System.nanoTime();

    link("http://" + address.getHostString() + ":" + PORT);
    // There are two streams, so the third replaces one that was given up.
    for (int stream = 0; stream < 3; stream++) {
      var _ = next(streams);
    }

    assertThat(Duration.ofNanos(System.nanoTime() - begun)).isGreaterThan(Duration.ofSeconds(4));
  }

  @Test
  void largestRequest_fitsInTheQueue_whateverTheMemory() {
    assertThat(new RequestLimit(Long.MAX_VALUE).replicatedBytes())
        .isLessThan(PeerStream.Bounds.BULK.maxBytes() - (1 << 20));
  }

  /// A connection that something has accepted for a member that did not listen yet leads nowhere.
  @Test
  void connectionThatIsHeld_isGivenUp() throws Exception {
    try (var sidecar = new Sidecar(address)) {
      link(sidecar.url());
      Await.until("both are held", BOUND, () -> sidecar.held() >= 2);
      listen();
      handshake();
      assertThat(next(told)).isEqualTo("connected");
    }
  }
}
