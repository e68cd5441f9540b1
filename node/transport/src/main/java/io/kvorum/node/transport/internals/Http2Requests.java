package io.kvorum.node.transport.internals;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.HashMap;
import java.util.Map;

/// Serves HTTP endpoints on gRPC's HTTP/2 connections. It takes every stream whose content type is
/// not gRPC.
public final class Http2Requests extends Http2FrameListenerDecorator {

  private static final AsciiString CONTENT_TYPE = AsciiString.of("content-type");
  private static final String GRPC_TYPE = "application/grpc";

  /// One request and its response.
  public interface Exchange {
    /// Receives the headers that start the request.
    void receiveHeaders(Http2Headers headers);

    /// Receives a data frame.
    ///
    /// @return how many of its bytes are consumed now
    int receive(ByteBuf data, int padding, boolean last);

    /// Marks the request as completely received.
    void ended();

    /// The stream is closed.
    void gone();
  }

  /// Creates the exchange of a new stream, which responds through the handler.
  public interface ExchangeFactory {
    Exchange create(ChannelHandlerContext ctx, Http2ConnectionHandler handler, int streamId);
  }

  private final GrpcHttp2ConnectionHandler handler;
  private final ExchangeFactory factory;

  /// Requests whose response is not complete. Bounded by the number of concurrent streams.
  private final Map<Integer, Exchange> exchanges = new HashMap<>();

  private Http2Requests(GrpcHttp2ConnectionHandler handler, ExchangeFactory factory) {
    super(handler.decoder().frameListener());
    this.handler = handler;
    this.factory = factory;
    handler
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                Exchange exchange = exchanges.remove(stream.id());
                if (exchange != null) {
                  exchange.gone();
                }
              }
            });
  }

  static void install(GrpcHttp2ConnectionHandler handler, ExchangeFactory factory) {
    Http2FrameListener listener = new Http2Requests(handler, factory);
    handler.decoder().frameListener(listener);
  }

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
    if (isGrpc(streamId, headers)) {
      super.onHeadersRead(
          ctx, streamId, headers, streamDependency, weight, exclusive, padding, endStream);
    } else {
      received(ctx, streamId, headers, endStream);
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx, int streamId, Http2Headers headers, int padding, boolean endStream)
      throws Http2Exception {
    if (isGrpc(streamId, headers)) {
      super.onHeadersRead(ctx, streamId, headers, padding, endStream);
    } else {
      received(ctx, streamId, headers, endStream);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Exchange exchange = exchanges.get(streamId);
    if (exchange == null) {
      return super.onDataRead(ctx, streamId, data, padding, endOfStream);
    }
    return exchange.receive(data, padding, endOfStream);
  }

  @Override
  public void onRstStreamRead(ChannelHandlerContext ctx, int streamId, long errorCode)
      throws Http2Exception {
    // The stream closes after this, which notifies its exchange.
    if (!exchanges.containsKey(streamId)) {
      super.onRstStreamRead(ctx, streamId, errorCode);
    }
  }

  /// Whether headers belong to gRPC: they have its content type, or are trailers of a gRPC stream.
  private boolean isGrpc(int streamId, Http2Headers headers) {
    CharSequence type = headers.get(CONTENT_TYPE);
    return !exchanges.containsKey(streamId)
        && (headers.method() == null
            || (type != null && AsciiString.of(type).startsWith(GRPC_TYPE)));
  }

  private void received(
      ChannelHandlerContext ctx, int streamId, Http2Headers headers, boolean endStream) {
    Exchange known = exchanges.get(streamId);
    if (known != null) {
      // Trailers are ignored.
      if (endStream) {
        known.ended();
      }
      return;
    }
    Exchange exchange = factory.create(ctx, handler, streamId);
    exchanges.put(streamId, exchange);
    exchange.receiveHeaders(headers);
    if (endStream) {
      exchange.ended();
    }
  }
}
