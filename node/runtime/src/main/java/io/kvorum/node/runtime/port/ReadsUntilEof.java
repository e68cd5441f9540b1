package io.kvorum.node.runtime.port;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ChannelInputShutdownEvent;

/// Drops read requests after the client has shut down its output. Netty's epoll transport throws on
/// such a read, which would close the connection before the response is sent.
final class ReadsUntilEof extends ChannelDuplexHandler {

  private boolean ended;

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    ended |= event instanceof ChannelInputShutdownEvent;
    ctx.fireUserEventTriggered(event);
  }

  @Override
  public void read(ChannelHandlerContext ctx) {
    if (!ended) {
      ctx.read();
    }
  }
}
