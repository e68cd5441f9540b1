package io.kvorum.node.server.cluster.peer;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.LocalCluster;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Whoever reaches a member's peer port, and takes another member's name.
public final class Forger {
  private Forger() {}

  /// Sends a message; returns what the member says to it.
  public static Status send(LocalCluster.Node to, long as, PeerMessage message) throws Exception {
    URI url = URI.create(to.peerUrl());
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(url.getHost(), url.getPort()).usePlaintext().build();
    try {
      Metadata headers =
          PeerHeaders.write(
              new PeerHeaders.Sender(
                  PeerHeaders.PROTOCOL,
                  to.clusterId(),
                  new MemberId(as),
                  new MemberId(to.id()),
                  List.of(),
                  Lineage.NONE));
      var end = new End();
      StreamObserver<MessageBatch> stream =
          PeerGrpc.newStub(channel)
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
              .deliver(end);
      stream.onNext(MessageBatch.newBuilder().addEnvelopes(PeerCodec.write(message)).build());
      stream.onCompleted();
      return end.status.get(2, TimeUnit.MINUTES);
    } finally {
      channel.shutdownNow();
    }
  }

  private static final class End implements StreamObserver<Handshake> {
    private final CompletableFuture<Status> status = new CompletableFuture<>();

    @Override
    public void onNext(Handshake handshake) {}

    @Override
    public void onError(Throwable rejection) {
      status.complete(Status.fromThrowable(rejection));
    }

    @Override
    public void onCompleted() {
      status.complete(Status.OK);
    }
  }
}
