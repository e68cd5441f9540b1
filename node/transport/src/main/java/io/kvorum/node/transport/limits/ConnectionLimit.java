package io.kvorum.node.transport.limits;

import io.kvorum.node.transport.internals.channel.ForcedClose;
import io.kvorum.node.transport.logging.Protection;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.channel.ServerChannel;
import java.util.concurrent.atomic.AtomicInteger;

/// Limits the total connections of a group of listeners. Excess connections are closed at once.
public final class ConnectionLimit {

  private final ClientMemory memory;
  private final String whose;
  private final int most;
  private final AtomicInteger open = new AtomicInteger();

  /// @param whose the kind of callers, for the log
  /// @param files how many connections the open-file limit allows
  public ConnectionLimit(String whose, int files, ClientMemory memory) {
    this.whose = whose;
    this.most = Math.min(files, memory.machine().heap().maxConnections());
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
        memory
            .machine()
            .protections()
            .record(
                Protection.CONNECTIONS,
                connection.remoteAddress(),
                "the limit of "
                    + most
                    + " connections from "
                    + whose
                    + " is reached; raise ulimit -n or the memory limit");
        ForcedClose.beforeRegistration(connection);
        return;
      }
      connection.closeFuture().addListener(_ -> open.decrementAndGet());
      memory.open(TcpKeepAlive.enable(connection));
      ctx.fireChannelRead(accepted);
    }
  }
}
