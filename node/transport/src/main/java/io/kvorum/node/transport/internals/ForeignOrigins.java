package io.kvorum.node.transport.internals;

import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.kvorum.node.net.http.BrowserGuard;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;

/// Rejects a stream whose `Origin` is not allowed, before gRPC sees it. `Host` needs no check here,
/// because browsers speak HTTP/2 only with TLS.
final class ForeignOrigins extends Http2FrameListenerDecorator {

  private static final AsciiString ORIGIN = AsciiString.of("origin");

  private final Http2ConnectionEncoder encoder;
  private final BrowserGuard guard;

  private ForeignOrigins(GrpcHttp2ConnectionHandler handler, BrowserGuard guard) {
    super(handler.decoder().frameListener());
    this.encoder = handler.encoder();
    this.guard = guard;
  }

  static void install(GrpcHttp2ConnectionHandler handler, BrowserGuard guard) {
    handler.decoder().frameListener(new ForeignOrigins(handler, guard));
  }

  /// Netty's decoder reports all headers through this overload.
  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int streamId,
      Http2Headers headers,
      int streamDependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endStream)
      throws Http2Exception {
    CharSequence origin = headers.get(ORIGIN);
    if (origin == null || origin.isEmpty() || guard.allowsOrigin(origin.toString())) {
      super.onHeadersRead(
          ctx, streamId, headers, streamDependency, weight, exclusive, padding, endStream);
      return;
    }
    Http2Headers answer =
        new DefaultHttp2Headers()
            .status(Integer.toString(BrowserGuard.Rejection.ORIGIN.status()))
            .set("content-type", "application/grpc")
            .setInt("grpc-status", Status.Code.PERMISSION_DENIED.value())
            .set("grpc-message", BrowserGuard.Rejection.ORIGIN.message().strip());
    var _ = encoder.writeHeaders(ctx, streamId, answer, 0, true, ctx.newPromise());
    if (!endStream) {
      // The decoder then drops the rest of the request.
      var _ = encoder.writeRstStream(ctx, streamId, Http2Error.NO_ERROR.code(), ctx.newPromise());
    }
    ctx.channel().flush();
  }
}
