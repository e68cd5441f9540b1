package io.kvorum.node.transport.limits;

import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import jdk.net.ExtendedSocketOptions;

/// Probes quiet connections, so that firewalls remember them and a vanished peer is noticed.
public final class TcpKeepAlive {
  /// Go's default, which is the shortest on any port of etcd. Linux waits two hours.
  private static final int PROBE_SECONDS = 15;

  /// A silent peer has 165 seconds in all, as on etcd's client port.
  private static final int PROBES = 10;

  private TcpKeepAlive() {}

  /// Enables the probes, except on a unix socket, and returns the connection.
  public static Channel enable(Channel connection) {
    if (connection instanceof EpollSocketChannel socket) {
      var config = socket.config().setKeepAlive(true);
      config.setTcpKeepIdle(PROBE_SECONDS).setTcpKeepIntvl(PROBE_SECONDS).setTcpKeepCnt(PROBES);
    } else if (connection instanceof NioSocketChannel socket) {
      var config = socket.config().setKeepAlive(true);
      config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), PROBE_SECONDS);
      config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), PROBE_SECONDS);
      config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), PROBES);
    }
    return connection;
  }
}
