package io.kvorum.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.client.cluster.ReportedIncompatibility;
import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import io.kvorum.node.core.raft.Message;
import io.kvorum.node.core.raft.Snapshot;
import io.kvorum.node.core.replica.PeerMessage;
import io.kvorum.node.datadir.StopReasons;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.peer.ClusterDescription;
import io.kvorum.node.proto.peer.DescribeRequest;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.OpenSnapshotRequest;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.proto.peer.SnapshotManifest;
import io.kvorum.node.server.cluster.peer.Forger;
import io.kvorum.node.server.cluster.peer.IgnoredBatches;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a member does whose peer, of a later version, rejects it or sends what it cannot read.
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

  @Test
  void snapshotOfALaterFormat_stopsTheMember_whichTellsTheSender() throws Exception {
    try (var cluster = LocalCluster.started(directory, 2)) {
      LocalCluster.Node member = cluster.node(1);
      var sender = new MemberId(cluster.node(2).id());
      cluster.node(2).kill();
      var told = new CompletableFuture<String>();
      Server later = sendingFormat9(cluster.node(2), told);
      try {
        var voters = Membership.of(List.of(new MemberId(member.id()), sender), List.of());
        var offer =
            new Message.InstallSnapshot(1_000, new Snapshot(new LogPosition(1_000, 1_000), voters));
        var _ = Forger.send(member, sender.value(), new PeerMessage.Consensus(offer));

        StartFailure exit =
            StopReasons.explain(
                member.stopped().get(LocalCluster.BOUND.toSeconds(), TimeUnit.SECONDS));

        String formats = "has format 9, but this version supports format 1";
        assertThat(exit.exitCode()).isEqualTo(ExitCode.NEWER_DATA);
        assertThat(exit).hasMessageContaining(formats);
        assertThat(told.get(LocalCluster.BOUND.toSeconds(), TimeUnit.SECONDS))
            .contains("cannot read the snapshot of member " + sender, formats);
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
    return at(inPlaceOf).addService(peer).build().start();
  }

  private static Server sendingFormat9(LocalCluster.Node inPlaceOf, CompletableFuture<String> told)
      throws IOException {
    var peer =
        new PeerGrpc.PeerImplBase() {
          @Override
          public StreamObserver<MessageBatch> deliver(StreamObserver<Handshake> stream) {
            stream.onNext(Handshake.getDefaultInstance());
            return new IgnoredBatches();
          }

          @Override
          public void openSnapshot(
              OpenSnapshotRequest request, StreamObserver<SnapshotManifest> caller) {
            caller.onNext(SnapshotManifest.newBuilder().setFormat(9).build());
            caller.onCompleted();
          }
        };
    var listener =
        new ServerInterceptor() {
          @Override
          public <Q, S> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
            Optional.ofNullable(headers.get(key("kvorum-incompatibility")))
                .ifPresent(told::complete);
            return next.startCall(call, headers);
          }
        };
    return at(inPlaceOf).addService(peer).intercept(listener).build().start();
  }

  private static NettyServerBuilder at(LocalCluster.Node stopped) {
    URI url = URI.create(stopped.peerUrl());
    Loopback.awaitFree(url.getHost(), url.getPort());
    return NettyServerBuilder.forAddress(new InetSocketAddress(url.getHost(), url.getPort()));
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
