package io.kvorum.node.transport.limits;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.atomic.LongAdder;

/// Counts the bytes that connections send and receive, whatever their protocol.
@ChannelHandler.Sharable
public final class Traffic extends ChannelDuplexHandler {
  public static final Traffic OF_PROCESS = new Traffic();

  private final LongAdder bytes = new LongAdder();

  private Traffic() {}

  public long bytes() {
    return bytes.sum();
  }

  /// Counts the bytes of a connection that does not have this handler.
  public void add(long more) {
    bytes.add(more);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    count(message);
    if (message instanceof ByteBuf buffer) {
      ConnectionMemory.of(ctx.channel()).received(buffer.readableBytes());
    }
    ctx.fireChannelRead(message);
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    count(message);
    var _ = ctx.write(message, promise);
  }

  private void count(Object message) {
    if (message instanceof ByteBuf buffer) {
      bytes.add(buffer.readableBytes());
    }
  }
}
