package io.kvorum.node.runtime.port;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Gives a connection about a millisecond of its event loop at a time. Further input waits here,
/// and reading pauses, until the other connections have had their turn.
final class TimeSlices extends ChannelDuplexHandler {

  /// Long enough that waking up for the next turn costs nothing beside it.
  static final long TURN_NANOS = 1_000_000;

  /// What is handed on at once is measured: it shrinks while bytes are dear and grows while they
  /// are cheap, so that an honest client's are hardly ever cut up.
  static final int MIN_PIECE_BYTES = 256;

  private static final int MAX_PIECE_BYTES = 64 * 1024;

  private final LongSupplier nanos;
  private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>();
  private int pieceBytes = 4 * 1024;

  /// Whether the next turn comes by itself.
  private boolean resting;

  TimeSlices(LongSupplier nanos) {
    this.nanos = nanos;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    waiting.add((ByteBuf) message);
    if (!resting) {
      takeTurn(ctx);
    }
  }

  private void takeTurn(ChannelHandlerContext ctx) {
    long began = nanos.getAsLong();
    long spent = 0;
    while (!waiting.isEmpty() && spent < TURN_NANOS) {
      ctx.fireChannelRead(nextPiece());
      long now = nanos.getAsLong() - began;
      if (now - spent > TURN_NANOS / 2) {
        pieceBytes = Math.max(MIN_PIECE_BYTES, pieceBytes / 2);
      } else if (now - spent < TURN_NANOS / 8) {
        pieceBytes = Math.min(MAX_PIECE_BYTES, 2 * pieceBytes);
      }
      spent = now;
    }
    if (!waiting.isEmpty()) {
      rest(ctx);
    }
  }

  private ByteBuf nextPiece() {
    ByteBuf next = waiting.element();
    return next.readableBytes() <= pieceBytes
        ? waiting.remove()
        : next.readRetainedSlice(pieceBytes);
  }

  private void rest(ChannelHandlerContext ctx) {
    resting = true;
    ctx.channel().config().setAutoRead(false);
    // Tasks would run before the loop looks at other connections; what is scheduled runs after it.
    var _ = ctx.executor().schedule(() -> goOn(ctx), 0, TimeUnit.NANOSECONDS);
  }

  private void goOn(ChannelHandlerContext ctx) {
    resting = false;
    if (waiting.isEmpty()) {
      return;
    }
    takeTurn(ctx);
    ctx.fireChannelReadComplete();
    if (!resting) {
      ctx.channel().config().setAutoRead(true);
    }
  }

  /// The connection's own handlers ask for more whenever they have dealt with what came.
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (!resting) {
      ctx.read();
    }
  }

  /// Nobody waits for answers to what a client has sent before it left.
  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    drop();
    ctx.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    drop();
  }

  private void drop() {
    waiting.forEach(ByteBuf::release);
    waiting.clear();
  }
}
