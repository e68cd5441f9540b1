package io.kvorum.node.transport.port;

import io.grpc.Codec;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.net.limits.OpenFiles;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.internals.FrameLimits;
import io.kvorum.node.transport.internals.NoCancellations;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.ConnectionLimit;
import io.kvorum.node.transport.limits.Machine;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.rpc.NoCompression;
import io.kvorum.node.transport.rpc.RequestDecoding;
import io.kvorum.node.transport.tls.ServerTls;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelOption;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollServerSocketChannel;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Listeners that each serve gRPC and HTTP on one port, under shared limits.
public final class Ports {

  /// The allowance for the fields around keys and values, as in etcd.
  public static final int GRPC_OVERHEAD_BYTES = 512 * 1024;

  /// The limit for all headers of a call. It is enough for tokens and tracing.
  private static final int MAX_METADATA_BYTES = 16 * 1024;

  /// The flow-control window of a stream: what a client can send before its request has memory. It
  /// is fixed, because auto-tuning costs a ping per message.
  private static final int FLOW_WINDOW_BYTES = 65_535;

  /// The unsent bytes that the kernel takes for one connection. They count against a Pod's memory,
  /// and it would take megabytes for a client that does not read.
  private static final long MAX_KERNEL_BYTES = 256 << 10;

  /// The accept backlog, which Linux lowers to `net.core.somaxconn`. All clients connect at once
  /// after a restart, and one that finds no room tries again only after a second.
  static final int BACKLOG = 65_535;

  /// How long requests in flight may take when the ports close; streams end at once.
  private static final long HTTP_DRAIN_MILLIS = 1_000;

  /// Extra connections for ports without gRPC, because a failed liveness probe kills the member.
  private static final int SPARE_FOR_PROBES = 20;

  private final EventLoops loops;
  private final GrpcMetrics metrics;
  private final @Nullable ServerTls tls;
  private final Limits limits;
  private final ClientTimeouts timeouts;
  private final ClientMemory memory;
  private final ConnectionLimit connections;
  private final OpenConnections clients = new OpenConnections();
  private final OpenExchanges exchanges = new OpenExchanges();
  private final Executor handshakeThreads;
  private final List<Server> servers = new ArrayList<>();

  /// The limits for clients.
  ///
  /// @param maxMessageBytes the size limit of a gRPC request
  /// @param reusePort whether other processes may listen on the same ports
  public record Limits(int maxMessageBytes, NodeConfig.Calls calls, boolean reusePort) {}

  /// What a port serves.
  ///
  /// @param pages null for a gRPC-only port
  /// @param guard decides which requests reach the services and the pages
  public record Content(
      List<ServerServiceDefinition> services, @Nullable HttpHandler pages, BrowserGuard guard) {
    public Content {
      services = List.copyOf(services);
    }
  }

  /// @param tls null if no listener uses TLS
  public Ports(
      Machine machine,
      EventLoops loops,
      GrpcMetrics metrics,
      @Nullable ServerTls tls,
      Limits limits) {
    this(machine, loops, metrics, tls, limits, ClientTimeouts.USUAL);
  }

  public Ports(
      Machine machine,
      EventLoops loops,
      GrpcMetrics metrics,
      @Nullable ServerTls tls,
      Limits limits,
      ClientTimeouts timeouts) {
    this.loops = loops;
    this.metrics = metrics;
    this.tls = tls;
    this.limits = limits;
    this.timeouts = timeouts;
    this.memory = ClientMemory.ofHeap(machine);
    this.handshakeThreads = HandshakeSteps.newThreads(machine.cpus());
    this.connections = new ConnectionLimit("clients", OpenFiles.ofProcess().ofClients(), memory);
  }

  public void listen(Listener listener, Content content) {
    listen(listener, content, new EarlySockets());
  }

  /// Opens a port, on its early socket if it has one.
  public void listen(Listener listener, Content content, EarlySockets early) {
    listen(listener, content, early, tls, content.services().isEmpty() ? SPARE_FOR_PROBES : 0);
  }

  /// Opens a port with its own TLS settings. It accepts a few connections beyond the limit.
  public void listenApart(Listener listener, Content content, ServerTls own) {
    listen(listener, content, new EarlySockets(), own, 2 * SPARE_FOR_PROBES);
  }

  private synchronized void listen(
      Listener listener,
      Content content,
      EarlySockets early,
      @Nullable ServerTls secured,
      int spare) {
    var protocols =
        new PortProtocols(
            content,
            clients,
            exchanges,
            listener.secure() ? secured : null,
            new HandshakeSteps(handshakeThreads),
            listener.plain(),
            timeouts,
            limits.maxMessageBytes(),
            limits.calls().maxConcurrent());
    EventLoops.Place place = loops.place(listener.address());
    ServerChannel listening = early.take(listener);
    ChannelFactory<ServerChannel> sockets =
        listening == null ? new ReflectiveChannelFactory<>(place.channel()) : () -> listening;
    // etcd serves such a port through Go's HTTP server, which takes any number of pings.
    boolean takesAllPings = listener.secure() && content.pages() != null;
    NettyServerBuilder builder =
        FrameLimits.limit(
                NettyServerBuilder.forAddress(place.address(), protocols.credentials()),
                limits.calls().maxConcurrent(),
                memory.machine().heap())
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .channelFactory(connections.listeners(sockets, spare))
            .directExecutor()
            .addServices(
                content.services().stream()
                    .map(each -> RequestDecoding.of(each, memory.machine()))
                    .toList())
            .addStreamTracerFactory(NoCancellations.withoutDeadlines(metrics))
            // HTTP/1.1 connections never complete gRPC's handshake. They have their own timeouts.
            .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
            .maxInboundMessageSize(limits.maxMessageBytes())
            .decompressorRegistry(NoCompression.MESSAGES.with(new Codec.Gzip(), false))
            .maxInboundMetadataSize(MAX_METADATA_BYTES)
            .flowControlWindow(FLOW_WINDOW_BYTES)
            .permitKeepAliveTime(
                takesAllPings ? 0 : limits.calls().pingMinTime().toNanos(), TimeUnit.NANOSECONDS)
            .permitKeepAliveWithoutCalls(takesAllPings)
            .withOption(ChannelOption.SO_BACKLOG, BACKLOG);
    if (!limits.calls().pingInterval().isZero() && !limits.calls().pingTimeout().isZero()) {
      builder
          .keepAliveTime(limits.calls().pingInterval().toNanos(), TimeUnit.NANOSECONDS)
          .keepAliveTimeout(limits.calls().pingTimeout().toNanos(), TimeUnit.NANOSECONDS);
    }
    if (listener.address() instanceof UnixDomainSocketAddress) {
      // gRPC sets this on every socket, and Netty would warn for each unix connection.
      builder.withChildOption(ChannelOption.SO_KEEPALIVE, null);
    }
    if (place.channel() == EpollServerSocketChannel.class) {
      builder.withChildOption(EpollChannelOption.TCP_NOTSENT_LOWAT, MAX_KERNEL_BYTES);
    }
    if (limits.reusePort() && place.channel() == EpollServerSocketChannel.class) {
      builder.withOption(EpollChannelOption.SO_REUSEPORT, true);
    }
    Server server = builder.build();
    try {
      server.start();
    } catch (IOException e) {
      throw StartFailure.cannotListen(listener.name(), e);
    }
    servers.add(server);
  }

  /// The memory for the clients of all these ports.
  public ClientMemory memory() {
    return memory;
  }

  /// Asks all clients to finish their calls and leave, and rejects new ones for this long.
  public void drain(long rejectMillis) {
    exchanges.drain();
    clients.drain(rejectMillis);
  }

  /// Whether all clients have left after a [#drain]. It may block briefly.
  ///
  /// @param butOne whether one call may still be open
  public boolean isDrained(boolean butOne) {
    return clients.isDrained(butOne);
  }

  /// Stops accepting connections, waits until the deadline for open calls, then closes.
  public void close(long deadlineMillis) {
    List<Server> open;
    synchronized (this) {
      open = List.copyOf(servers);
      servers.clear();
    }
    long now = System.nanoTime();
    long deadline = now + TimeUnit.MILLISECONDS.toNanos(deadlineMillis);
    drain(Integer.MAX_VALUE);
    // Wait for HTTP/1.1 first: gRPC's shutdown immediately closes non-gRPC connections.
    clients.closeHttp1(
        now + TimeUnit.MILLISECONDS.toNanos(Math.min(deadlineMillis, HTTP_DRAIN_MILLIS)));
    open.forEach(Server::shutdown);
    for (Server server : open) {
      terminate(server, deadline);
    }
  }

  private static void terminate(Server server, long deadline) {
    try {
      if (!server.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        server.shutdownNow();
        server.awaitTermination(1, TimeUnit.SECONDS);
      }
    } catch (InterruptedException _) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }
}
