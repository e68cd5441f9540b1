package io.kvorum.node.runtime.port;

import io.kvorum.node.runtime.http.HttpPages;
import io.kvorum.node.runtime.limits.ConnectionMemory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.concurrent.TimeUnit;

/// Sets up HTTP/1.1 connections and their limits.
final class Http1Connections {

  /// The longest request line: keys travel in bodies, not in URLs.
  private static final int MAX_LINE_BYTES = 8 * 1024;

  /// The limit for all headers of a request, as in Go and other servers.
  private static final int MAX_HEADER_BYTES = 16 * 1024;

  private final ClientTimeouts timeouts;
  private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  private volatile boolean draining;

  Http1Connections(ClientTimeouts timeouts) {
    this.timeouts = timeouts;
  }

  /// Adds the HTTP/1.1 handlers after a handler that is about to remove itself.
  void install(ChannelHandlerContext ctx, HttpPages pages) {
    if (draining) {
      var _ = ctx.close();
      return;
    }
    open.add(ctx.channel());
    // Read each message on demand, so that the next request waits in the socket.
    ctx.channel().config().setAutoRead(false);
    ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    ChannelPipeline pipeline = ctx.pipeline();
    var deadline = new RequestDeadline(timeouts);
    String last = ctx.name();
    for (var next :
        new ChannelHandler[] {
          new ReadsUntilEof(),
          deadline,
          new HttpServerCodec(
              new HttpDecoderConfig()
                  .setMaxInitialLineLength(MAX_LINE_BYTES)
                  .setMaxHeaderSize(MAX_HEADER_BYTES)
                  // Hand-written requests often end their lines with a bare line feed.
                  .setStrictLineParsing(false)
                  .setHeadersFactory(StrictFraming.FACTORY)),
          new FlowControlHandler(),
          ConnectionMemory.of(ctx.channel()),
          new Http1Handler(pages, deadline, LoopRounds.ofClients(ctx.executor()))
        }) {
      pipeline.addAfter(last, null, next);
      last = pipeline.context(next).name();
    }
  }

  /// Stops accepting requests, and gives those in flight a grace period.
  void drain(long graceMillis) {
    draining = true;
    open.forEach(channel -> channel.pipeline().fireUserEventTriggered(Http1Handler.Drain.NOW));
    open.newCloseFuture().awaitUninterruptibly(graceMillis, TimeUnit.MILLISECONDS);
    open.close().awaitUninterruptibly(graceMillis, TimeUnit.MILLISECONDS);
  }
}
