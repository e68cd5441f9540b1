package io.kvorum.node.proxy.tcp;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Copies one direction of a connection, with back pressure. It passes a half-close on and leaves
/// the other direction open.
///
/// It exists before the other side is connected, and buffers what arrives until then: Netty reads
/// pending data at end of input even when reading is off.
final class TcpRelay extends ChannelInboundHandlerAdapter {

  private final ArrayDeque<Object> kept = new ArrayDeque<>();
  private @Nullable DuplexChannel other;
  private boolean ended;

  /// Starts forwarding to the other side. Runs on the event loop that both sides share.
  void join(DuplexChannel side, DuplexChannel own) {
    other = side;
    while (!kept.isEmpty()) {
      var _ = side.write(kept.remove());
    }
    side.flush();
    if (ended) {
      passEnd(side);
    } else {
      own.read();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object bytes) {
    if (other == null) {
      kept.add(bytes);
    } else {
      var _ = other.write(bytes);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (other != null) {
      other.flush();
      if (other.isWritable()) {
        ctx.read();
      }
    }
  }

  /// Resumes reading the other side when this side is writable again.
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (ctx.channel().isWritable() && other != null) {
      other.read();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      ended = true;
      if (other != null) {
        passEnd(other);
      }
    }
  }

  /// Passes a half-close on, after all pending bytes are written.
  private static void passEnd(DuplexChannel side) {
    side.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> shutdownOutput(side));
  }

  private static void shutdownOutput(DuplexChannel side) {
    var _ = side.shutdownOutput();
    if (side.isInputShutdown()) {
      var _ = side.close();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    if (other != null) {
      closeAfterFlush(other);
    }
  }

  /// Closes a side after all pending bytes are written.
  private static void closeAfterFlush(DuplexChannel side) {
    side.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> close(side));
  }

  private static void close(DuplexChannel side) {
    var _ = side.close();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    kept.forEach(ReferenceCountUtil::release);
    kept.clear();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    // A reset of one side ends the other one.
    var _ = ctx.close();
    if (other != null) {
      close(other);
    }
  }
}
