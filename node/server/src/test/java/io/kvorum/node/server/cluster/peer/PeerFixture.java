package io.kvorum.node.server.cluster.peer;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.Lineage;
import io.kvorum.node.proto.peer.Handshake;
import io.kvorum.node.proto.peer.MessageBatch;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.pipeline.RaftStage;
import io.kvorum.node.server.status.IncompatiblePeer;
import io.kvorum.node.server.status.MemberCounters;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The links and the admission of member 1 of cluster c1. Its seconds pass when the test says so.
final class PeerFixture implements AutoCloseable {
  static final long CLUSTER_ID = 0xc1;
  static final MemberId SELF = new MemberId(1);
  static final MemberId PEER = new MemberId(2);

  private final EventLoopGroup loops =
      new MultiThreadIoEventLoopGroup(
          1, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  private final EventLoop loop = loops.next();
  private final RaftStage stage = new RaftStage(loop, 100, _ -> {});
  private final MemberCounters counters = new MemberCounters();
  private final PeerTransport transport =
      new PeerTransport(
          new PeerTransport.Self(CLUSTER_ID, SELF, List.of(), () -> Lineage.NONE),
          stage,
          new PeerChannels(loops, loop, Optional.empty()),
          counters,
          new DiskBudget(SELF, 1_000),
          () -> {},
          _ -> false);
  private final PeerInterceptor gate =
      new PeerInterceptor(
          CLUSTER_ID,
          SELF,
          _ -> false,
          transport::admits,
          transport::conflictWith,
          () -> true,
          transport::onCall);

  final PeerClient client = new PeerClient(stage, transport, PeerDialer.Purpose.CALLS, 120_000);

  /// A stream that a peer has opened. It has a status once it has ended.
  static final class Call extends ServerCall<MessageBatch, Handshake> {
    @Nullable Status status;
    Metadata trailers = new Metadata();

    @Override
    public void close(Status ended, Metadata with) {
      status = ended;
      trailers = with;
    }

    @Override
    public MethodDescriptor<MessageBatch, Handshake> getMethodDescriptor() {
      return PeerGrpc.getDeliverMethod();
    }

    @Override
    public Attributes getAttributes() {
      return Attributes.EMPTY;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(Handshake message) {}

    @Override
    public boolean isCancelled() {
      return false;
    }
  }

  static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  void link(String url) {
    onLoop(() -> transport.link(PEER, List.of(url)));
  }

  /// Opens a stream to this member, whose service ends it with this status if it is admitted.
  Call call(Metadata headers, Status ofService) {
    var call = new Call();
    onLoop(() ->
        gate.interceptCall(
            call,
            headers,
            (admitted, _) -> {
              admitted.close(ofService, new Metadata());
              return new ServerCall.Listener<>() {};
            }));
    return call;
  }

  /// What the member reports a second later.
  List<IncompatiblePeer> afterASecond() {
    onLoop(transport::keepAlive);
    return counters.incompatiblePeers;
  }

  private void onLoop(Runnable task) {
    loop.submit(task).syncUninterruptibly();
  }

  @Override
  public void close() {
    onLoop(transport::close);
    loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }
}
