package io.kvorum.node.transport.port;

import io.kvorum.node.transport.limits.Flow;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import java.nio.channels.ClosedChannelException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Limits how much output a connection encrypts and sends in one time slice of its event loop. The
/// rest waits here until the other connections have had their turn, so a large response does not
/// delay their watch events. [TimeSlices] does the same for input.
///
/// Waiting bytes count against the channel's writability. HTTP/2 therefore holds back further data,
/// and can still put a small response between the frames of a large one.
final class WriteSlices extends ChannelOutboundHandlerAdapter {

  /// The bytes of one time slice. Encrypting and sending them takes about a millisecond.
  static final int SLICE_BYTES = 256 * 1024;

  /// The writes that wait for the next time slice; null if none is scheduled.
  private @Nullable PendingWriteQueue waiting;

  /// Bytes passed on since the last pause.
  private int written;

  private final Supplier<Flow> flow;

  WriteSlices(Supplier<Flow> flow) {
    this.flow = flow;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    var bytes = (ByteBuf) message;
    while (bytes.readableBytes() > SLICE_BYTES) {
      // If a slice fails, the connection closes and the last slice fails too.
      writeSlice(ctx, bytes.readRetainedSlice(SLICE_BYTES), ctx.newPromise());
    }
    writeSlice(ctx, bytes, promise);
  }

  private void writeSlice(ChannelHandlerContext ctx, ByteBuf slice, ChannelPromise promise) {
    if (waiting != null) {
      waiting.add(slice, promise);
      return;
    }
    written += slice.readableBytes();
    if (written >= SLICE_BYTES) {
      waiting = new PendingWriteQueue(ctx);
      scheduleSlice(ctx);
    }
    var _ = ctx.write(slice, promise);
  }

  private void scheduleSlice(ChannelHandlerContext ctx) {
    LoopRounds rounds = LoopRounds.ofResponses(ctx.executor());
    rounds.enqueue(flow.get(), () -> rounds.runCharged(() -> runSlice(ctx)));
  }

  private void runSlice(ChannelHandlerContext ctx) {
    PendingWriteQueue queue = waiting;
    if (queue == null) {
      return;
    }
    written = 0;
    while (written < SLICE_BYTES && queue.current() instanceof ByteBuf slice) {
      written += slice.readableBytes();
      var _ = queue.removeAndWrite();
    }
    if (written < SLICE_BYTES) {
      waiting = null;
    } else {
      scheduleSlice(ctx);
    }
    ctx.flush();
  }

  /// Writes all that waits, and then closes.
  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    if (waiting != null) {
      var _ = waiting.removeAndWriteAll();
      ctx.flush();
    }
    var _ = ctx.close(promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (waiting != null) {
      waiting.removeAndFailAll(new ClosedChannelException());
    }
  }
}
