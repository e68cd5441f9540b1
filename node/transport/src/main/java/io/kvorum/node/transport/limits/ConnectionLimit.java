package io.kvorum.node.transport.limits;

import io.kvorum.node.transport.internals.channel.ForcedClose;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Limits the total connections of a group of listeners. Excess connections are closed at once.
public final class ConnectionLimit {

  private static final Logger LOG = LoggerFactory.getLogger("listener");

  /// The minimum interval between log lines about rejected connections.
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// The memory of an idle TLS connection.
  private static final long CONNECTION_BYTES = 32 << 10;

  private final ClientMemory memory;
  private final String whose;
  private final int most;
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicLong lastWarningNanos =
      new AtomicLong(System.nanoTime() - WARNING_INTERVAL_NANOS);

  /// @param whose the kind of callers, for the log
  /// @param files how many connections the open-file limit allows
  public ConnectionLimit(String whose, int files, ClientMemory memory) {
    this.whose = whose;
    this.most = (int) Math.min(files, Runtime.getRuntime().maxMemory() / CONNECTION_BYTES);
    this.memory = memory;
  }

  /// Returns a factory of listeners whose connections count against the limit.
  ///
  /// @param spare how many connections they accept beyond the limit
  public ChannelFactory<ServerChannel> listeners(Class<? extends ServerChannel> kind, int spare) {
    return listeners(new ReflectiveChannelFactory<ServerChannel>(kind), spare);
  }

  /// Like [#listeners(Class, int)], for the listeners of a factory.
  public ChannelFactory<ServerChannel> listeners(ChannelFactory<ServerChannel> plain, int spare) {
    return () -> {
      ServerChannel listener = plain.newChannel();
      listener.pipeline().addLast(new Acceptor(spare));
      return listener;
    };
  }

  private final class Acceptor extends ChannelInboundHandlerAdapter {

    private final int spare;

    Acceptor(int spare) {
      this.spare = spare;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object accepted) {
      var connection = (Channel) accepted;
      if (open.incrementAndGet() - spare > most) {
        open.decrementAndGet();
        ForcedClose.beforeRegistration(connection);
        logWarning();
        return;
      }
      connection.closeFuture().addListener(_ -> open.decrementAndGet());
      memory.open(connection);
      ctx.fireChannelRead(accepted);
    }
  }

  private void logWarning() {
    long now = System.nanoTime();
    long last = lastWarningNanos.get();
    if (now - last >= WARNING_INTERVAL_NANOS && lastWarningNanos.compareAndSet(last, now)) {
      LOG.warn(
          "rejecting new connections from {}: the limit of {} is reached; raise the"
              + " limit of open files (ulimit -n, LimitNOFILE) or the memory limit",
          whose,
          most);
    }
  }
}
