package io.kvorum.node.transport.port;

import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Flow;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Gives a connection about a millisecond of its event loop at a time. Further input waits here,
/// and reading pauses, until the other connections have had their turn.
public final class TimeSlices extends ChannelDuplexHandler {

  /// The length of a time slice. The cost of scheduling the next one is negligible beside it.
  static final long SLICE_NANOS = 1_000_000;

  /// The smallest chunk that is passed on. Chunks shrink while they are slow and grow while they
  /// are fast, so that normal input is rarely split. Without enough CPU every chunk is slow, and
  /// smaller ones would keep a client below a few calls a second.
  static final int MIN_CHUNK_BYTES = 4 * 1024;

  private static final int MAX_CHUNK_BYTES = 64 * 1024;

  private static final LongAccumulator LONGEST_WAIT = new LongAccumulator(Math::max, 0);

  private final LongSupplier nanos;
  private final LoopRounds rounds;
  private final Supplier<Flow> flow;
  private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>();
  private int chunkBytes = MIN_CHUNK_BYTES;

  /// Whether the next time slice is scheduled.
  private boolean resting;

  /// When reading paused, and how long the pause before it lasted.
  private long pausedNanos;

  private long lastPauseNanos;

  TimeSlices(LongSupplier nanos, LoopRounds rounds, Supplier<Flow> flow) {
    this.flow = flow;
    this.rounds = rounds;
    this.nanos = nanos;
  }

  /// Returns a client's handler. It uses the rounds that all clients of its loop share.
  static TimeSlices ofClient(ChannelHandlerContext ctx) {
    return of(ctx, LoopRounds.ofClients(ctx.executor()));
  }

  /// Returns a peer's handler. It has its own rounds, so heartbeats do not queue behind clients.
  public static TimeSlices ofPeer(ChannelHandlerContext ctx) {
    return of(ctx, new LoopRounds(ctx.executor()));
  }

  private static TimeSlices of(ChannelHandlerContext ctx, LoopRounds rounds) {
    return new TimeSlices(System::nanoTime, rounds, ConnectionMemory.of(ctx.channel())::flow);
  }

  /// The longest that any connection's input has waited for a time slice, since the last call.
  public static long takeLongestWaitNanos() {
    return LONGEST_WAIT.getThenReset();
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
      runSlice(ctx);
    }
    if (resting) {
      pausedNanos = nanos.getAsLong();
    } else {
      lastPauseNanos = 0;
    }
  }

  private void runSlice(ChannelHandlerContext ctx) {
    long began = nanos.getAsLong();
    long spent = 0;
    while (!waiting.isEmpty() && spent < SLICE_NANOS) {
      ctx.fireChannelRead(nextChunk());
      long now = nanos.getAsLong() - began;
      if (now - spent > SLICE_NANOS / 2) {
        chunkBytes = Math.max(MIN_CHUNK_BYTES, chunkBytes / 2);
      } else if (now - spent < SLICE_NANOS / 8) {
        chunkBytes = Math.min(MAX_CHUNK_BYTES, 2 * chunkBytes);
      }
      spent = now;
    }
    rounds.charge(spent);
    if (!waiting.isEmpty()) {
      rest(ctx);
    }
  }

  private ByteBuf nextChunk() {
    ByteBuf next = waiting.element();
    return next.readableBytes() <= chunkBytes
        ? waiting.remove()
        : next.readRetainedSlice(chunkBytes);
  }

  private void rest(ChannelHandlerContext ctx) {
    resting = true;
    ctx.channel().config().setAutoRead(false);
    rounds.enqueue(flow.get(), () -> resume(ctx));
  }

  private void resume(ChannelHandlerContext ctx) {
    resting = false;
    if (waiting.isEmpty()) {
      return;
    }
    runSlice(ctx);
    ctx.fireChannelReadComplete();
    // This input arrived during the last pause.
    long pauseNanos = nanos.getAsLong() - pausedNanos;
    LONGEST_WAIT.accumulate(lastPauseNanos + pauseNanos);
    if (!resting) {
      lastPauseNanos = pauseNanos;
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
