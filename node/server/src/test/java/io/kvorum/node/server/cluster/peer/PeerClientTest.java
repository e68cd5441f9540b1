package io.kvorum.node.server.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.proto.peer.ClockReading;
import io.kvorum.node.proto.peer.ClusterDescription;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.PromoteRequest;
import io.kvorum.node.proto.peer.ReadClockRequest;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// How a follower's calls reach the leader, and what it tells its client about them.
final class PeerClientTest {

  private static final int PORT = 2380;
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final long OWN_COMMIT = 10;
  private static final MemberId FOLLOWER = new MemberId(1);
  private static final MemberId LEADER = new MemberId(2);

  private final EventLoops loops = EventLoops.start("follower");
  private final EventLoop loop = loops.group().next();
  private final RaftStage stage = new RaftStage(loop, 100, _ -> {});
  private final PeerTransport transport =
      new PeerTransport(
          new PeerTransport.Self(1, FOLLOWER, List.of(), () -> committed(OWN_COMMIT)),
          stage,
          new PeerChannels(loops.group(), loop, Optional.empty()),
          new MemberCounters(),
          new DiskBudget(FOLLOWER, 1_000),
          () -> {},
          _ -> false);
  private final PeerClient client =
      new PeerClient(stage, transport, PeerDialer.Purpose.CALLS, BOUND.toMillis());
  private final List<Server> servers = new ArrayList<>();
  private final String first = Loopback.next(PORT);
  private final String second = Loopback.next(PORT);

  @AfterEach
  void close() {
    loop.submit(transport::close).syncUninterruptibly();
    servers.forEach(Server::shutdownNow);
    loops.close();
  }

  @Test
  void promotionThatTheLeaderNeverAnswers_isNotReportedAsRejected() throws IOException {
    listen(first, 1);
    link(first);
    awaitAnswerFrom(1);

    assertThat(promotionError()).isEqualTo(ApiError.TIMED_OUT_CONNECTION_LOST);
  }

  @Test
  void promotionThatWasNeverSent_isReportedAsRejected() {
    link(first);

    assertThat(promotionError()).isEqualTo(ApiError.NO_LEADER);
  }

  /// A load balancer that is being retired keeps its connections, so the streams stay open.
  @Test
  void calls_findAnotherUrl_whenTheirsTakesNoNewConnections() throws IOException {
    Server retired = listen(first, 1);
    link(first, second);
    awaitAnswerFrom(1);
    listen(second, 2);
    retired.shutdown();

    awaitAnswerFrom(2);
  }

  /// The follower was down when the leader's URL was updated. It can only learn of that from the
  /// leader's log, and gets no entries while it cannot answer.
  @Test
  void leaderWhoseUpdateWasMissed_isFoundAtItsNewUrl() throws IOException {
    listen(second, 2);
    link(first);
    callFromSecondAddress(OWN_COMMIT + 1);

    awaitAnswerFrom(2);
  }

  @Test
  void oldCopyOfTheLeader_isNotCalledAtTheFormerUrl() throws IOException {
    assertSecondAddressIsNotCalled("http", OWN_COMMIT - 1);
  }

  @Test
  void leaderThatIsListedWithTls_isNotCalledWithout() throws IOException {
    assertSecondAddressIsNotCalled("https", OWN_COMMIT + 1);
  }

  private void assertSecondAddressIsNotCalled(String listedScheme, long callersCommit)
      throws IOException {
    listen(second, 2);
    try (var listed = new ServerSocket(PORT, 0, InetAddress.ofLiteral(first))) {
      loop.execute(
          () -> transport.link(LEADER, List.of(listedScheme + "://" + first + ":" + PORT)));
      callFromSecondAddress(callersCommit);
      // Both streams are tried in several searches. One that had found the leader would stop.
      listed.setSoTimeout((int) BOUND.toMillis());
      for (int attempt = 0; attempt < 10; attempt++) {
        listed.accept().close();
      }
    }

    assertThat(promotionError()).isEqualTo(ApiError.NO_LEADER);
  }

  private void callFromSecondAddress(long commit) {
    var leader =
        new Sender(
            PeerHeaders.PROTOCOL, 1, LEADER, FOLLOWER, List.of(url(second)), committed(commit));
    loop.execute(() -> transport.onStreamOpened(leader));
  }

  private static Lineage committed(long index) {
    return new Lineage(Lineage.NONE.origin(), List.of(), index);
  }

  private void link(String... addresses) {
    List<String> urls = Stream.of(addresses).map(PeerClientTest::url).toList();
    loop.execute(() -> transport.link(LEADER, urls));
  }

  private static String url(String address) {
    return "http://" + address + ":" + PORT;
  }

  private void awaitAnswerFrom(long server) {
    Await.until(
        "server " + server + " answers", BOUND, () -> client.unixMillisOf(LEADER).get() == server);
  }

  private ApiError promotionError() {
    return client
        .promote(LEADER.value(), 3)
        .handle((_, failure) -> CallFailedException.errorOf(failure))
        .join();
  }

  /// Starts a leader that accepts streams, gives its number as the time, and cancels promotions.
  private Server listen(String address, long number) throws IOException {
    var leader =
        new PeerGrpc.PeerImplBase() {
          @Override
          public StreamObserver<MessageBatch> deliver(StreamObserver<Handshake> follower) {
            follower.onNext(Handshake.getDefaultInstance());
            return new IgnoredBatches();
          }

          @Override
          public void readClock(ReadClockRequest request, StreamObserver<ClockReading> follower) {
            follower.onNext(ClockReading.newBuilder().setUnixMillis(number).build());
            follower.onCompleted();
          }

          @Override
          public void promote(PromoteRequest request, StreamObserver<ClusterDescription> follower) {
            follower.onError(Status.CANCELLED.asRuntimeException());
          }
        };
    servers.add(
        NettyServerBuilder.forAddress(new InetSocketAddress(address, PORT))
            .addService(leader)
            .build()
            .start());
    return servers.getLast();
  }
}
