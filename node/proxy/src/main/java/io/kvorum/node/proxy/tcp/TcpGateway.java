package io.kvorum.node.proxy.tcp;

import static io.kvorum.node.config.StartFailure.configuration;

import io.kvorum.node.config.Endpoint;
import io.kvorum.node.config.ProxyConfig;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.proxy.endpoints.ClientEndpoints;
import io.kvorum.node.proxy.endpoints.ClientEndpoints.Preferred;
import io.kvorum.node.transport.limits.TcpKeepAlive;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.logging.Protections;
import io.kvorum.node.transport.port.EventLoops;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A running TCP gateway. It opens a connection to a member for each client connection and copies
/// bytes both ways. An unreachable member is skipped and retried periodically.
public final class TcpGateway implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TcpGateway.class);

  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;

  /// The connection limit. Each takes two sockets, and the process needs some for itself.
  private static final int MAX_CONNECTIONS = 30_000;

  /// When this much is buffered for one side, the other side is no longer read.
  private static final WriteBufferWaterMark HELD = new WriteBufferWaterMark(32 << 10, 128 << 10);

  private final Protections protections = new Protections();
  private final EventLoops loops;
  private final ListenAddress own;
  private final EndpointBalancer remotes;
  private final Channel listener;
  private final AtomicInteger connections = new AtomicInteger();

  /// A client's connection, and the relay that buffers its first bytes.
  private record Arrival(SocketChannel client, TcpRelay relay) {}

  private TcpGateway(ProxyConfig.Gateway config, ListenAddress own, List<Preferred> endpoints) {
    this.own = own;
    this.loops = EventLoops.startOnSelectors("gateway-io");
    this.remotes = new EndpointBalancer(endpoints);
    InetSocketAddress address = config.listen().listenAddress();
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loops.group())
            .channel(loops.serverChannel())
            .childOption(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, HELD)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel client) {
                    TcpKeepAlive.enable(client);
                    accept(client);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      loops.close();
      throw StartFailure.cannotListen(config.listen().toString(), bound.cause());
    }
    this.listener = bound.channel();
    long nanos = config.retryDelay().toNanos();
    Timers.every(loops.group().next(), nanos, TimeUnit.NANOSECONDS, this::retry);
    LOG.atInfo()
        .addKeyValue("listen-addr", config.listen())
        .addKeyValue("endpoints", endpoints.stream().map(Preferred::endpoint).toList())
        .log("ready to proxy client requests");
  }

  /// Finds the members and opens its port.
  public static TcpGateway start(ProxyConfig.Gateway config) {
    List<Preferred> endpoints = ClientEndpoints.find(config.members(), config.authorities());
    ListenAddress own = own(config.listen());
    for (Preferred remote : endpoints) {
      requireAnother(own, config.listen(), remote.endpoint());
    }
    return new TcpGateway(config, own, endpoints);
  }

  private static ListenAddress own(Endpoint listen) {
    try {
      return ListenAddress.of(listen);
    } catch (UnknownHostException e) {
      throw configuration("cannot resolve the address of " + listen + ": " + e.getMessage());
    }
  }

  /// Rejects an endpoint that is the gateway itself. The loop would exhaust the machine's
  /// connections.
  private static void requireAnother(ListenAddress own, Endpoint listen, Endpoint remote) {
    if (listen.port() != remote.port()) {
      return;
    }
    try {
      for (InetAddress address : InetAddress.getAllByName(remote.host())) {
        if (own.isMetBy(new InetSocketAddress(address, remote.port()))) {
          throw configuration(
              "SRV or endpoint (%s->%s:%d) should not resolve to the gateway listen addr (%s)"
                  .formatted(remote.authority(), address.getHostAddress(), remote.port(), listen));
        }
      }
    } catch (UnknownHostException e) {
      throw configuration("cannot resolve the address of " + remote + ": " + e.getMessage());
    }
  }

  private void accept(SocketChannel client) {
    if (connections.incrementAndGet() > MAX_CONNECTIONS) {
      protections.record(
          Protection.CONNECTIONS, client.remoteAddress(), "the gateway has too many connections");
      var _ = client.close();
    } else {
      var arrival = new Arrival(client, new TcpRelay());
      client.pipeline().addLast(arrival.relay());
      connect(arrival, remotes.size());
    }
    client.closeFuture().addListener(_ -> connections.decrementAndGet());
  }

  /// Connects a client to a member.
  ///
  /// @param tries how many members to try before the client is disconnected
  private void connect(Arrival arrival, int tries) {
    SocketChannel client = arrival.client();
    if (tries == 0 || !client.isActive()) {
      var _ = client.close();
      return;
    }
    Endpoint remote = remotes.next();
    var _ =
        address(remote)
            .whenCompleteAsync(
                (address, unknown) -> {
                  if (unknown != null) {
                    failed(arrival, remote, unknown, tries);
                  } else if (own.isMetBy(address)) {
                    failed(
                        arrival,
                        remote,
                        new ConnectException("it resolves to this gateway"),
                        tries);
                  } else {
                    dial(arrival, remote, address, tries);
                  }
                },
                client.eventLoop());
  }

  /// Resolves names outside the event loops, because DNS may be slow.
  private static CompletableFuture<InetSocketAddress> address(Endpoint remote) {
    try {
      return CompletableFuture.completedFuture(
          new InetSocketAddress(InetAddress.ofLiteral(remote.host()), remote.port()));
    } catch (IllegalArgumentException noLiteral) {
      return CompletableFuture.supplyAsync(
          () -> {
            var address = new InetSocketAddress(remote.host(), remote.port());
            if (address.isUnresolved()) {
              throw new IllegalStateException("no such host");
            }
            return address;
          },
          task -> Thread.ofVirtual().start(task));
    }
  }

  private void dial(Arrival arrival, Endpoint remote, InetSocketAddress address, int tries) {
    dialler()
        .group(arrival.client().eventLoop())
        .connect(address)
        .addListener(
            (ChannelFutureListener)
                dialled -> {
                  if (!dialled.isSuccess()) {
                    failed(arrival, remote, dialled.cause(), tries);
                  } else if (dialled.channel() instanceof DuplexChannel member) {
                    returned(remote);
                    join(arrival, member);
                  }
                });
  }

  /// Tries another member after a failed connection, unless this process is out of sockets.
  private void failed(Arrival arrival, Endpoint remote, Throwable cause, int tries) {
    if (isLocalExhaustion(cause)) {
      protections.record(
          Protection.CONNECTIONS,
          arrival.client().remoteAddress(),
          "cannot open a socket; check the limit of open files (ulimit -n): " + cause.getMessage());
      var _ = arrival.client().close();
    } else {
      left(remote, cause);
      connect(arrival, tries - 1);
    }
  }

  /// Whether this process is out of sockets or ports, so that no endpoint would work. A failed DNS
  /// lookup hides that cause, so it also tries to open a socket.
  private static boolean isLocalExhaustion(Throwable cause) {
    return cause instanceof ChannelException || cause instanceof BindException || !canOpenSockets();
  }

  private static boolean canOpenSockets() {
    try (var _ = ServerSocketChannel.open()) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private Bootstrap dialler() {
    return new Bootstrap()
        .channel(NioSocketChannel.class)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .option(ChannelOption.WRITE_BUFFER_WATER_MARK, HELD)
        .handler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                TcpKeepAlive.enable(channel);
              }
            });
  }

  /// Starts relaying in both directions.
  private static void join(Arrival arrival, DuplexChannel member) {
    SocketChannel client = arrival.client();
    var fromMember = new TcpRelay();
    member.pipeline().addLast(fromMember);
    fromMember.join(client, member);
    arrival.relay().join(member, client);
    if (!client.isActive()) {
      var _ = member.close();
    }
  }

  private void left(Endpoint remote, Throwable cause) {
    if (remotes.failed(remote)) {
      LOG.atWarn()
          .addKeyValue("address", remote)
          .log("deactivated endpoint: {}", cause.getMessage());
    }
  }

  private void returned(Endpoint remote) {
    if (remotes.back(remote)) {
      LOG.atInfo().addKeyValue("address", remote).log("activated endpoint");
    }
  }

  /// Probes the failed endpoints.
  private void retry() {
    for (Endpoint remote : remotes.failed()) {
      var _ =
          address(remote)
              .thenAccept(address -> {
                if (!own.isMetBy(address)) {
                  retry(remote, address);
                }
              });
    }
  }

  private void retry(Endpoint remote, InetSocketAddress address) {
    dialler()
        .group(loops.group())
        .connect(address)
        .addListener(
            (ChannelFutureListener)
                dialled -> {
                  if (dialled.isSuccess()) {
                    returned(remote);
                    var _ = dialled.channel().close();
                  }
                });
  }

  @Override
  public void close() {
    listener.close().awaitUninterruptibly(TimeUnit.SECONDS.toMillis(1));
    loops.close();
  }
}
