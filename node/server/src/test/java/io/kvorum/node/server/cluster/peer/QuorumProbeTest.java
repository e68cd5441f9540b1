package io.kvorum.node.server.cluster.peer;

import io.grpc.Server;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Cluster;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.server.status.RaftStatus;
import io.kvorum.node.transport.port.EventLoops;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.LinkCondition;
import io.kvorum.testkit.LinkProxy;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// A member that hears no peer asks the others on their client URLs whether they serve.
final class QuorumProbeTest {
  private static final int PORT = 2379;
  private static final long CLUSTER = 7;
  private static final Duration BOUND = Duration.ofMinutes(1);

  @Test
  void voter_isHeard_thoughItsUrlFirstLedToAnotherCluster() throws IOException {
    Server stranger = serving(CLUSTER + 1);
    Server voter = serving(CLUSTER);
    var connections = new AtomicInteger();
    var confirmed = new AtomicBoolean();
    String host = Loopback.next(PORT);
    try (var loops = EventLoops.start("probe");
        var _ =
            new LinkProxy(
                new InetSocketAddress(host, PORT),
                () -> address(connections.getAndIncrement() == 0 ? stranger : voter),
                new LinkCondition(),
                new LinkCondition());
        var _ =
            new QuorumProbe(
                new PeerChannels(loops.group(), Runnable::run, Optional.empty()),
                clusterWithVoterAt("http://" + host + ":" + PORT),
                () -> confirmed.set(true))) {
      Await.until("the quorum is confirmed", BOUND, confirmed::get);
    } finally {
      stranger.shutdownNow();
      voter.shutdownNow();
    }
  }

  private static Server serving(long clusterId) throws IOException {
    var health = new HealthStatusManager();
    health.setStatus(HealthService.question(clusterId).getService(), ServingStatus.SERVING);
    return NettyServerBuilder.forAddress(new InetSocketAddress(Loopback.next(PORT), PORT))
        .addService(health.getHealthService())
        .build()
        .start();
  }

  private static InetSocketAddress address(Server server) {
    return (InetSocketAddress) server.getListenSockets().getFirst();
  }

  private static RaftStatus clusterWithVoterAt(String clientUrl) {
    var attributes = new MemberRecord.Attributes("voter", List.of(clientUrl), "3.6", 1);
    var voter = new MemberRecord(new MemberId(2), List.of(), false, attributes);
    return new RaftStatus(CLUSTER, new MemberId(1), () -> Cluster.of(List.of(voter)));
  }
}
