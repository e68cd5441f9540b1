package io.kvorum.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.client.cluster.ReportedIncompatibility;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.peer.ClusterDescription;
import io.kvorum.node.proto.peer.DescribeRequest;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.cluster.peer.IgnoredBatches;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a member does whose peer, of a later version, rejects it.
final class IncompatibleMemberTest {
  @TempDir Path directory;

  @Test
  void status_namesThePeer() throws Exception {
    try (var cluster = LocalCluster.started(directory, 2)) {
      cluster.node(2).kill();
      Server later = rejecting(cluster.node(2), ClusterDescription.getDefaultInstance());
      try {
        Await.until("it reports", LocalCluster.BOUND, () -> !reports(cluster.node(1)).isEmpty());

        String id = Long.toHexString(cluster.node(2).id());
        assertThat(reports(cluster.node(1)))
            .containsExactly(new ReportedIncompatibility(id, "9.0.0", "a new header"));
      } finally {
        later.shutdownNow();
      }
    }
  }

  @Test
  void joiningMember_exits() throws Exception {
    try (var cluster = LocalCluster.of(directory, 1)) {
      LocalCluster.Node joining = cluster.spare();
      var description = ClusterDescription.newBuilder().setClusterId(cluster.id());
      description.addMembersBuilder().setId(1).setName("m1").addPeerUrls(cluster.node(1).peerUrl());
      description.addMembersBuilder().setId(2).addPeerUrls(joining.peerUrl());
      Server later = rejecting(cluster.node(1), description.build());
      try {
        joining.join();

        StartFailure exit =
            StopReasons.explain(
                joining.stopped().get(LocalCluster.BOUND.toSeconds(), TimeUnit.SECONDS));

        assertThat(exit.exitCode()).isEqualTo(ExitCode.NEWER_DATA);
        assertThat(exit).hasMessageEndingWith("with member 1 (version 9.0.0): a new header");
      } finally {
        later.shutdownNow();
      }
    }
  }

  private static List<ReportedIncompatibility> reports(LocalCluster.Node node) {
    var asked = new Metadata();
    asked.put(key("kvorum-version"), "?");
    var trailers = new AtomicReference<>(new Metadata());
    var _ =
        node.maintenance()
            .withInterceptors(
                MetadataUtils.newAttachHeadersInterceptor(asked),
                MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers))
            .status(StatusRequest.getDefaultInstance());
    return ReportedIncompatibility.of(trailers.get());
  }

  private static Server rejecting(LocalCluster.Node inPlaceOf, ClusterDescription description)
      throws IOException {
    URI url = URI.create(inPlaceOf.peerUrl());
    Loopback.awaitFree(url.getHost(), url.getPort());
    var peer =
        new PeerGrpc.PeerImplBase() {
          @Override
          public void describe(DescribeRequest request, StreamObserver<ClusterDescription> caller) {
            caller.onNext(description);
            caller.onCompleted();
          }

          @Override
          public StreamObserver<MessageBatch> deliver(StreamObserver<Handshake> stream) {
            var trailers = new Metadata();
            trailers.put(key("kvorum-rejection"), "protocol");
            trailers.put(key("kvorum-version"), "9.0.0");
            trailers.put(key("kvorum-incompatibility"), "a new header");
            stream.onError(Status.FAILED_PRECONDITION.asException(trailers));
            return new IgnoredBatches();
          }
        };
    return NettyServerBuilder.forAddress(new InetSocketAddress(url.getHost(), url.getPort()))
        .addService(peer)
        .build()
        .start();
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
