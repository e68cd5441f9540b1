package io.kvorum.node.transport.port;

import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Share;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Gives a connection about a millisecond of its event loop at a time. Further input waits here,
/// and reading pauses, until the other connections have had their turn.
public final class TimeSlices extends ChannelDuplexHandler {

  /// Long enough that the cost of scheduling the next turn is negligible.
  static final long TURN_NANOS = 1_000_000;

  /// The size of the pieces passed on adapts to their cost. It shrinks while they are slow and
  /// grows while they are fast, so that normal input is rarely split.
  static final int MIN_PIECE_BYTES = 256;

  private static final int MAX_PIECE_BYTES = 64 * 1024;

  private final LongSupplier nanos;
  private final LoopRounds rounds;
  private final Supplier<Share> share;
  private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>();
  private int pieceBytes = 4 * 1024;

  /// Whether the next turn is scheduled.
  private boolean resting;

  TimeSlices(LongSupplier nanos, LoopRounds rounds, Supplier<Share> share) {
    this.share = share;
    this.rounds = rounds;
    this.nanos = nanos;
  }

  /// A client takes its turns in the rounds that all clients of its loop share.
  static TimeSlices ofClient(ChannelHandlerContext ctx) {
    return of(ctx, LoopRounds.ofClients(ctx.executor()));
  }

  /// A peer has its own rounds, because heartbeats must not queue behind clients.
  public static TimeSlices ofPeer(ChannelHandlerContext ctx) {
    return of(ctx, new LoopRounds(ctx.executor()));
  }

  private static TimeSlices of(ChannelHandlerContext ctx, LoopRounds rounds) {
    return new TimeSlices(System::nanoTime, rounds, ConnectionMemory.of(ctx.channel())::share);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    waiting.add((ByteBuf) message);
    if (resting) {
      return;
    }
    if (rounds.isRoundOver()) {
      rest(ctx);
    } else {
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
    rounds.charge(spent);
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
    rounds.enqueue(share.get(), () -> goOn(ctx));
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

  /// Suppresses the reads that later handlers request while the connection waits for its turn.
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (!resting) {
      ctx.read();
    }
  }

  /// Drops the queued input of a client that has disconnected.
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
