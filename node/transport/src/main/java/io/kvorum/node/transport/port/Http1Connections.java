package io.kvorum.node.transport.port;

import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.flow.FlowControlHandler;

/// Sets up HTTP/1.1 connections and their limits.
final class Http1Connections {

  /// The longest request line: keys travel in bodies, not in URLs.
  private static final int MAX_LINE_BYTES = 8 * 1024;

  /// The limit for all headers of a request, as in Go and other servers.
  private static final int MAX_HEADER_BYTES = 16 * 1024;

  private final ClientTimeouts timeouts;

  Http1Connections(ClientTimeouts timeouts) {
    this.timeouts = timeouts;
  }

  /// Adds the HTTP/1.1 handlers after a handler that is about to remove itself.
  void install(ChannelHandlerContext ctx, HttpHandler pages) {
    // Read each message on demand, so that the next request waits in the socket.
    ctx.channel().config().setAutoRead(false);
    ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    ChannelPipeline pipeline = ctx.pipeline();
    var deadline = new RequestDeadline(timeouts);
    var input = new Http1Input(ConnectionMemory.of(ctx.channel()));
    String last = ctx.name();
    for (var next :
        new ChannelHandler[] {
          ConnectionMemory.of(ctx.channel()),
          input,
          deadline,
          new HttpServerCodec(
              new HttpDecoderConfig()
                  .setMaxInitialLineLength(MAX_LINE_BYTES)
                  .setMaxHeaderSize(MAX_HEADER_BYTES)
                  // Hand-written requests often end their lines with a bare line feed.
                  .setStrictLineParsing(false)
                  .setHeadersFactory(StrictFraming.FACTORY)),
          new FlowControlHandler(),
          new Http1Handler(pages, input, deadline, LoopRounds.ofClients(ctx.executor()))
        }) {
      pipeline.addAfter(last, null, next);
      last = pipeline.context(next).name();
    }
  }
}
