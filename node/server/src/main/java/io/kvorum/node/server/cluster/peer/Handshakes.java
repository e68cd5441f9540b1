package io.kvorum.node.server.cluster.peer;

import io.kvorum.node.transport.tls.ServerTls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// Follows the TLS handshakes of the peer port: it logs those that fail, and has the others
/// watched. It is a Netty handler, because gRPC neither reports the former nor can close the
/// latter.
final class Handshakes extends ChannelInboundHandlerAdapter {
  private final ServerTls tls;

  Handshakes(ServerTls tls) {
    this.tls = tls;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object accepted) {
    tls.watch((Channel) accepted);
    ((Channel) accepted).pipeline().addLast(new Watch());
    ctx.fireChannelRead(accepted);
  }

  private static final class Watch extends ChannelInboundHandlerAdapter {
    private @Nullable SocketAddress remote;

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
      remote = ctx.channel().remoteAddress();
      ctx.fireChannelActive();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      SslHandler tls = ctx.pipeline().get(SslHandler.class);
      Throwable cause = tls == null ? null : tls.handshakeFuture().cause();
      if (cause != null) {
        ServerTls.failed(remote, cause);
      }
      ctx.fireChannelInactive();
    }
  }
}
