package io.kvorum.node.server.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.LocalCluster;
import io.kvorum.node.server.cluster.peer.PeerHeaders.Sender;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Loopback;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Who says on the port for members that it is one, and isn't.
final class UnknownPeersTest {

  private static final int PORT = 2380;
  private static final int HELLOS = Effort.choose(300, 2_000);

  @TempDir Path directory;

  @Test
  void unknownPeers_areRejectedAsByEtcd_andNotDialled() throws Exception {
    var dialled = new AtomicInteger();
    String address = Loopback.next(PORT);
    try (var cluster = LocalCluster.started(directory, 1);
        var listener = new ServerSocket(PORT, 0, InetAddress.ofLiteral(address))) {
      var _ =
          Thread.ofVirtual()
              .start(() -> {
                while (true) {
                  try {
                    listener.accept().close();
                    dialled.incrementAndGet();
                  } catch (java.io.IOException closed) {
                    return;
                  }
                }
              });
      URI url = URI.create(cluster.node(1).peerUrl());
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(url.getHost(), url.getPort()).usePlaintext().build();
      try {
        for (int i = 0; i < HELLOS; i++) {
          assertThat(hello(cluster.node(1), channel, 100 + i, "http://" + address + ":" + PORT))
              .isEqualTo("NOT_FOUND: error sender not found");
        }
        assertThat(dialled).hasValue(0);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static String hello(
      LocalCluster.Node to, ManagedChannel channel, long from, String answerAt) {
    var sender =
        new Sender(
            PeerHeaders.PROTOCOL,
            to.clusterId(),
            new MemberId(from),
            new MemberId(to.id()),
            List.of(answerAt),
            Lineage.NONE);
    var named =
        io.grpc.ClientInterceptors.intercept(
            channel, MetadataUtils.newAttachHeadersInterceptor(PeerHeaders.write(sender)));
    try {
      return ClientCalls.blockingServerStreamingCall(
              named,
              PeerGrpc.getDeliverMethod(),
              CallOptions.DEFAULT.withDeadlineAfter(2, TimeUnit.MINUTES),
              MessageBatch.getDefaultInstance())
          .next()
          .toString();
    } catch (StatusRuntimeException rejected) {
      return String.valueOf(rejected.getMessage());
    }
  }
}
