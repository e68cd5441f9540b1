package io.kvorum.node.transport.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ConnectionLimitTest {
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// Greets whoever is let in.
  private static final class Greeting extends ChannelInboundHandlerAdapter {
    @Override
    public void channelActive(ChannelHandlerContext ctx) {
      var _ = ctx.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {1}));
    }

    @Override
    public boolean isSharable() {
      return true;
    }
  }

  @Test
  void aboveTheLimit_connectionsAreClosed_untilOthersHaveGone() throws IOException {
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try {
      Channel listener =
          new ServerBootstrap()
              .group(loop)
              .channelFactory(
                  new ConnectionLimit("tests", 1, new ClientMemory(Machine.ofProcess(), 0))
                      .listeners(NioServerSocketChannel.class, 1))
              .childHandler(new Greeting())
              .bind(InetAddress.getLoopbackAddress(), 0)
              .syncUninterruptibly()
              .channel();
      var address = (InetSocketAddress) listener.localAddress();
      var open = new ArrayList<Socket>();
      for (boolean expected : new boolean[] {true, true, false}) {
        var socket = new Socket(address.getAddress(), address.getPort());
        open.add(socket);
        assertThat(isGreeted(socket)).isEqualTo(expected);
      }
      open.getFirst().close();
      Await.until("another is let in", BOUND, () -> isLetIn(address));
      open.getLast().close();
      open.get(1).close();
    } finally {
      loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
  }

  private static boolean isLetIn(InetSocketAddress address) {
    try (var socket = new Socket(address.getAddress(), address.getPort())) {
      return isGreeted(socket);
    } catch (IOException rejected) {
      return false;
    }
  }

  private static boolean isGreeted(Socket socket) {
    try {
      return socket.getInputStream().read() == 1;
    } catch (IOException closed) {
      return false;
    }
  }
}
