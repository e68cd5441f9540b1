package io.kvorum.operator.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.MemberRemoveResponse;
import io.kvorum.testkit.Loopback;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// A removal waits until the member's clients have left.
final class RemovalTest {
  private static final int PORT = 2379;
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final CompletableFuture<Boolean> hasConnected = new CompletableFuture<>();
  private final CompletableFuture<Boolean> hasLeft = new CompletableFuture<>();

  @Test
  void operator_leavesTheMemberThatItRemoves() throws Exception {
    var leader = new MemberEndpoint(Loopback.next(PORT), PORT, "demo-1", null);
    var leaving = new MemberEndpoint(Loopback.next(PORT), PORT, "demo-2", null, null, "2");
    Server first = at(leader).addService(new Removals()).build().start();
    Server second = at(leaving).addTransportFilter(new Connections()).build().start();
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      var _ = stores.statuses(Map.of("demo-2", leaving));
      assertThat(hasConnected).succeedsWithin(BOUND);

      stores.remove(leader, "2");

      assertThat(hasLeft).succeedsWithin(BOUND);
    } finally {
      first.shutdownNow();
      second.shutdownNow();
    }
  }

  private static NettyServerBuilder at(MemberEndpoint endpoint) {
    return NettyServerBuilder.forAddress(new InetSocketAddress(endpoint.address(), PORT));
  }

  private final class Connections extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes attributes) {
      hasConnected.complete(true);
      return attributes;
    }

    @Override
    public void transportTerminated(@Nullable Attributes attributes) {
      hasLeft.complete(true);
    }
  }

  private static final class Removals extends ClusterGrpc.ClusterImplBase {
    @Override
    public void memberRemove(
        MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> client) {
      client.onNext(MemberRemoveResponse.getDefaultInstance());
      client.onCompleted();
    }
  }
}
