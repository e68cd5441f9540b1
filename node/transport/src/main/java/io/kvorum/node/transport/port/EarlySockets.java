package io.kvorum.node.transport.port;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// TCP sockets that listen before their ports serve. Connections wait in the kernel's backlog until
/// [Ports] takes the socket over.
///
/// A gRPC client that is rejected waits longer after each attempt. One that may wait in the backlog
/// is served as soon as the member is ready.
public final class EarlySockets implements AutoCloseable {

  private final Map<SocketAddress, Socket> sockets = new HashMap<>();

  /// Starts to listen if it can. It skips a unix socket, a machine without epoll, and an address
  /// that is in use. [Listener#requireFree] reports the last.
  public synchronized void listen(Listener listener) throws IOException {
    if (listener.address() instanceof InetSocketAddress address && Epoll.isAvailable()) {
      Socket socket = Socket.newSocketStream();
      try {
        socket.setReuseAddress(true);
        socket.bind(address);
        socket.listen(Ports.BACKLOG);
        sockets.put(address, socket);
      } catch (IOException _) {
        socket.close();
      }
    }
  }

  public synchronized boolean has(Listener listener) {
    return sockets.containsKey(listener.address());
  }

  /// Hands a socket over as a channel for gRPC's server. Returns null if there is none.
  synchronized @Nullable ServerChannel take(Listener listener) {
    Socket socket = sockets.remove(listener.address());
    if (socket == null) {
      return null;
    }
    var channel = new EpollServerSocketChannel(socket.intValue());
    channel.config().setAutoRead(false);
    channel.pipeline().addLast(new AlreadyBound());
    return channel;
  }

  /// Starts to accept when the server asks to bind. Only then has it installed its handlers.
  private static final class AlreadyBound extends ChannelOutboundHandlerAdapter {
    @Override
    public void bind(ChannelHandlerContext ctx, SocketAddress address, ChannelPromise promise) {
      ctx.channel().config().setAutoRead(true);
      var _ = promise.setSuccess();
    }
  }

  /// Closes the sockets that were not taken over.
  @Override
  public synchronized void close() throws IOException {
    for (Socket socket : sockets.values()) {
      socket.close();
    }
    sockets.clear();
  }
}
