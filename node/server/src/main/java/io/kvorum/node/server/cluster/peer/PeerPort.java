package io.kvorum.node.server.cluster.peer;

import io.grpc.HandlerRegistry;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.limits.OpenFiles;
import io.kvorum.node.proto.peer.PeerGrpc;
import io.kvorum.node.server.config.MemberConfig;
import io.kvorum.node.transport.internals.FrameLimits;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionLimit;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.port.TimeSlices;
import io.kvorum.node.transport.rpc.NoCompression;
import io.kvorum.node.transport.tls.PeerTls;
import io.kvorum.node.transport.tls.ReloadingSslContext;
import io.kvorum.node.transport.tls.ServerTls;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The port for other members, and the event loop that carries peer traffic.
///
/// The members of a new cluster first ask each other whether it already exists. Each opens its port
/// before it asks, or all would wait for one another. Other members open it once they run.
public final class PeerPort implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerPort.class);

  private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

  /// Peers ping idle connections this often at most.
  private static final long PERMITTED_PING_SECONDS = 5;

  /// A connection without calls is closed after this time. Members always have a stream open.
  private static final long IDLE_SECONDS = 30;

  /// Larger than any message that members send, whatever their `--max-request-bytes`.
  private static final long MIN_LARGEST_BATCH_BYTES = 80 << 20;

  private static final int FLOW_CONTROL_WINDOW_BYTES = 8 << 20;

  private final Machine machine;
  private final MemberConfig.Peers config;
  private final int maxRequestBytes;
  private final EventLoopGroup loops;
  private final boolean ownsLoop;
  private final ConnectionLimit connections;
  private final HandlerRegistry clients = new WrongPortHandler();
  private volatile Collection<ServerMethodDefinition<?, ?>> served = List.of();
  private @Nullable Server server;

  /// Creates the port without opening it. It has an event loop of its own.
  public PeerPort(Machine machine, MemberConfig.Peers config, int maxRequestBytes) {
    this(machine, config, maxRequestBytes, null);
  }

  /// Creates the port without opening it.
  ///
  /// @param shared an event loop to use instead of an own one; the caller closes it
  public PeerPort(
      Machine machine, MemberConfig.Peers config, int maxRequestBytes, @Nullable EventLoop shared) {
    this.ownsLoop = shared == null;
    this.loops =
        shared != null
            ? shared
            : new MultiThreadIoEventLoopGroup(
                1,
                new DefaultThreadFactory("peer-io", true),
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    this.machine = machine;
    this.config = config;
    this.maxRequestBytes = maxRequestBytes;
    long held = machine.heap().peerBytes(maxRequestBytes);
    this.connections =
        new ConnectionLimit(
            "members", OpenFiles.ofProcess().share(), new ClientMemory(machine, held));
  }

  Machine machine() {
    return machine;
  }

  /// One thread, shared with Raft.
  public EventLoopGroup loops() {
    return loops;
  }

  /// Starts telling callers that this member has no data and is bootstrapping this cluster.
  public void announceBootstrap(long clusterId, long memberId) {
    serve(
        ServerInterceptors.intercept(
            new PeerGrpc.PeerImplBase() {},
            new BootstrapInterceptor(new ClusterProbe.Answer.Bootstrapping(clusterId, memberId))));
  }

  /// Opens the port if necessary, and switches it to this service.
  synchronized void serve(ServerServiceDefinition peers) {
    served = peers.getMethods();
    if (server == null) {
      try {
        server = builder().build().start();
      } catch (IOException e) {
        throw StartFailure.cannotListen("the peer address " + config.listen(), e);
      }
      for (InetSocketAddress address : config.listen()) {
        LOG.atInfo()
            .addKeyValue("address", NetUtil.toSocketAddressString(address))
            .log("serving peer traffic");
      }
    }
  }

  private NettyServerBuilder builder() {
    Iterator<InetSocketAddress> listen = config.listen().iterator();
    ServerTls tls = config.secure() ? config.tls().flatMap(PeerTls::accepting).orElseThrow() : null;
    NettyServerBuilder builder =
        FrameLimits.limit(
            NettyServerBuilder.forAddress(
                listen.next(),
                FrameLimits.credentials(
                    tls == null ? null : new ReloadingSslContext(tls::context),
                    config.plain(),
                    maxMessageBytes(),
                    TimeSlices::ofPeer)),
            // Members open two streams and forward their clients' lease calls, which queue above
            // this.
            machine.heap().maxPeerCalls(),
            machine.heap());
    listen.forEachRemaining(builder::addListenAddress);
    builder
        .bossEventLoopGroup(loops)
        .workerEventLoopGroup(loops)
        .channelFactory(() -> listener(tls))
        .directExecutor()
        .fallbackHandlerRegistry(new Served())
        .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
        .maxInboundMessageSize(maxMessageBytes())
        .decompressorRegistry(NoCompression.MESSAGES)
        .maxConnectionIdle(IDLE_SECONDS, TimeUnit.SECONDS)
        .permitKeepAliveTime(PERMITTED_PING_SECONDS, TimeUnit.SECONDS)
        .permitKeepAliveWithoutCalls(true);
    if (config.reusePort() && Epoll.isAvailable()) {
      builder.withOption(EpollChannelOption.SO_REUSEPORT, true);
    }
    if (tls != null) {
      builder.addTransportFilter(new PeerCertificates(tls, config.plain()));
    }
    return builder;
  }

  private ServerChannel listener(@Nullable ServerTls tls) {
    ServerChannel listener =
        connections
            .listeners(
                Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class,
                0)
            .newChannel();
    if (tls != null) {
      listener.pipeline().addLast(new Handshakes(tls));
    }
    return listener;
  }

  /// Larger than any member's message, but bounded, because an unknown caller can make the port
  /// buffer this much.
  private int maxMessageBytes() {
    return (int) Math.min(Integer.MAX_VALUE, MIN_LARGEST_BATCH_BYTES + 2L * maxRequestBytes);
  }

  /// The methods that the port currently serves.
  private final class Served extends HandlerRegistry {
    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
        String name, @Nullable String authority) {
      for (ServerMethodDefinition<?, ?> method : served) {
        if (method.getMethodDescriptor().getFullMethodName().equals(name)) {
          return method;
        }
      }
      return clients.lookupMethod(name, authority);
    }
  }

  /// Closes the port but keeps the event loop running.
  synchronized void stopListening() {
    Server open = server;
    if (open == null) {
      return;
    }
    open.shutdownNow();
    try {
      open.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    stopListening();
    if (ownsLoop) {
      loops
          .shutdownGracefully(0, 1, TimeUnit.SECONDS)
          .awaitUninterruptibly(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
