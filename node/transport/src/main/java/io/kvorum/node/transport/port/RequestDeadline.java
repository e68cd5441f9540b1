package io.kvorum.node.transport.port;

import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.logging.Protection;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Closes a connection whose request does not arrive in time, even if bytes keep trickling in.
final class RequestDeadline extends ChannelInboundHandlerAdapter {

  private final ClientTimeouts timeouts;
  private Timers.@Nullable Timer pending;
  private boolean receiving;

  RequestDeadline(ClientTimeouts timeouts) {
    this.timeouts = timeouts;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (!receiving) {
      receiving = true;
      closeAfter(ctx, timeouts.requestMillis());
    }
    ctx.fireChannelRead(message);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    cancel();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    cancel();
    ctx.fireChannelInactive();
  }

  /// Sets the timeout for the rest of the body; 0 means none.
  void bodyWithin(ChannelHandlerContext ctx, long millis) {
    if (millis == 0) {
      cancel();
    } else {
      closeAfter(ctx, Math.min(millis, timeouts.bodyMillis()));
    }
  }

  /// The request is complete. This handler does not limit the time of the response.
  void requestReceived() {
    receiving = true;
    cancel();
  }

  /// The response is sent. The connection may stay idle, as in etcd.
  void answered() {
    receiving = false;
    cancel();
  }

  /// Starts the short timeout for discarding further input.
  void lingers(ChannelHandlerContext ctx) {
    receiving = true;
    cancel();
    pending =
        Timers.forClient(
            ctx.executor(), timeouts.lingerMillis(), TimeUnit.MILLISECONDS, () -> hangUp(ctx));
  }

  /// The client has shut down its output. It may have left, so the remaining responses get a fixed
  /// time.
  void inputEnded(ChannelHandlerContext ctx) {
    Timers.Timer last =
        Timers.forClient(
            ctx.executor(), timeouts.requestMillis(), TimeUnit.MILLISECONDS, () -> hangUp(ctx));
    ctx.channel().closeFuture().addListener(_ -> last.cancel());
  }

  private void closeAfter(ChannelHandlerContext ctx, long millis) {
    cancel();
    pending = Timers.forClient(ctx.executor(), millis, TimeUnit.MILLISECONDS, () -> expire(ctx));
  }

  private void cancel() {
    if (pending != null) {
      pending.cancel();
      pending = null;
    }
  }

  private static void expire(ChannelHandlerContext ctx) {
    ConnectionMemory.of(ctx.channel())
        .protections()
        .record(
            Protection.SLOW_REQUEST, ctx.channel().remoteAddress(), "its request is incomplete");
    hangUp(ctx);
  }

  private static void hangUp(ChannelHandlerContext ctx) {
    var _ = ctx.close();
  }
}
