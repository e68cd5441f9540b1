package io.kvorum.node.transport.port;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The threads that read and write sockets: Linux's epoll where its library loads, else the JDK's
/// selectors.
public final class EventLoops implements AutoCloseable {

  /// A write takes about three times as long on the loops as on the one thread that applies it. So
  /// more loops would only split a member's batches.
  private static final int MAX_MEMBER_LOOPS = 4;

  private static final long QUIET_MILLIS = 0;
  private static final long SHUTDOWN_MILLIS = 2_000;

  private final EventLoopGroup group;
  private final Class<? extends ServerChannel> serverChannel;

  private EventLoops(EventLoopGroup group, Class<? extends ServerChannel> serverChannel) {
    this.group = group;
    this.serverChannel = serverChannel;
  }

  private EventLoops(
      String name,
      int count,
      IoHandlerFactory transport,
      Class<? extends ServerChannel> serverChannel) {
    this(
        new MultiThreadIoEventLoopGroup(count, new DefaultThreadFactory(name), transport),
        serverChannel);
  }

  private static int count() {
    return countFor(Runtime.getRuntime().availableProcessors());
  }

  private static int countFor(int cpus) {
    return Math.max(1, cpus / 2);
  }

  /// Starts a member's loops. Where `start` would make only one, Raft may use it too; see
  /// [#shared].
  public static EventLoops startSharing(String name, int cpus) {
    return countFor(cpus) == 1 && Epoll.isAvailable()
        ? new EventLoops(
            new SharedLoopGroup(new DefaultThreadFactory(name), EpollIoHandler.newFactory()),
            EpollServerSocketChannel.class)
        : start(name, Math.min(countFor(cpus), MAX_MEMBER_LOOPS));
  }

  /// Starts one loop per two processors. The stages and RocksDB need the others, and more loops
  /// would split responses into smaller batches.
  public static EventLoops start(String name) {
    return start(name, count());
  }

  private static EventLoops start(String name, int count) {
    return Epoll.isAvailable()
        ? new EventLoops(name, count, EpollIoHandler.newFactory(), EpollServerSocketChannel.class)
        : new EventLoops(name, count, NioIoHandler.newFactory(), NioServerSocketChannel.class);
  }

  /// Like `start`, but on the JDK's selectors, for connections that may stay half-closed. With
  /// epoll, such a connection was seen to close with bytes still pending.
  public static EventLoops startOnSelectors(String name) {
    return new EventLoops(name, count(), NioIoHandler.newFactory(), NioServerSocketChannel.class);
  }

  /// The loop that Raft shares with clients, or null if it needs its own.
  public @Nullable EventLoop shared() {
    return group instanceof SharedLoopGroup sharing ? sharing.shared() : null;
  }

  public EventLoopGroup group() {
    return group;
  }

  public Class<? extends ServerChannel> serverChannel() {
    return serverChannel;
  }

  /// A listen address and its Netty channel type.
  record Place(SocketAddress address, Class<? extends ServerChannel> channel) {}

  Place place(SocketAddress address) {
    if (!(address instanceof UnixDomainSocketAddress unix)) {
      return new Place(address, serverChannel);
    }
    return nativeTransport()
        ? new Place(
            new DomainSocketAddress(unix.getPath().toString()),
            EpollServerDomainSocketChannel.class)
        : new Place(unix, NioServerDomainSocketChannel.class);
  }

  public boolean nativeTransport() {
    return serverChannel == EpollServerSocketChannel.class;
  }

  @Override
  public void close() {
    group
        .shutdownGracefully(QUIET_MILLIS, SHUTDOWN_MILLIS, TimeUnit.MILLISECONDS)
        .awaitUninterruptibly(SHUTDOWN_MILLIS);
  }
}
