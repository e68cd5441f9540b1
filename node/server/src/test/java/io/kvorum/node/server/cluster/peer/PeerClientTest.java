package io.kvorum.node.server.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.proto.peer.ClusterDescription;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.PromoteRequest;
import io.kvorum.node.server.api.CallFailedException;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.testkit.Loopback;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/// What a follower tells its client about a call that it has passed on to the leader.
final class PeerClientTest {

  private static final int PORT = 2380;
  private static final long TIMEOUT_MILLIS = 120_000;
  private static final MemberId FOLLOWER = new MemberId(1);
  private static final MemberId LEADER = new MemberId(2);

  @AutoClose private final EventLoops loops = EventLoops.start("follower");

  @Test
  void promotionThatTheLeaderNeverAnswers_isNotReportedAsRejected() throws IOException {
    String address = Loopback.next(PORT);
    Server leader =
        NettyServerBuilder.forAddress(new InetSocketAddress(address, PORT))
            .addService(
                new PeerGrpc.PeerImplBase() {
                  @Override
                  public void promote(
                      PromoteRequest request, StreamObserver<ClusterDescription> follower) {
                    follower.onError(Status.CANCELLED.asRuntimeException());
                  }
                })
            .build()
            .start();
    try {
      assertThat(promoteAt("http://" + address + ":" + PORT))
          .isEqualTo(ApiError.TIMED_OUT_CONNECTION_LOST);
    } finally {
      leader.shutdownNow();
    }
  }

  private ApiError promoteAt(String url) {
    EventLoop loop = loops.group().next();
    var stage = new RaftStage(loop, 100, _ -> {});
    var channels = new PeerChannels(loops.group(), loop, Optional.empty());
    var self = new PeerTransport.Self(1, FOLLOWER, List.of());
    var transport =
        new PeerTransport(
            self,
            stage,
            channels,
            new MemberCounters(),
            new DiskBudget(FOLLOWER),
            () -> {},
            _ -> false);
    var client = new PeerClient(stage, transport, channels, TIMEOUT_MILLIS);
    var leader = new Sender(PeerHeaders.PROTOCOL, 1, LEADER, FOLLOWER, List.of(url));
    loop.execute(() -> transport.onStreamOpened(leader));
    try {
      return client
          .promote(LEADER.value(), 3)
          .handle((_, failure) -> CallFailedException.errorOf(failure))
          .join();
    } finally {
      loop.execute(transport::close);
      loop.execute(client::close);
    }
  }
}
