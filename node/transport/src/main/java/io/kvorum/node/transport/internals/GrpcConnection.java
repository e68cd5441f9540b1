package io.kvorum.node.transport.internals;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.SecurityLevel;
import io.grpc.ServerCredentials;
import io.grpc.internal.GrpcAttributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.rpc.ResponseChunks;
import io.kvorum.node.transport.rpc.StreamRejection;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.util.AsciiString;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// gRPC's side of a client's connection. It gets no input before [#start], so a port can first
/// detect the protocol.
public final class GrpcConnection {
  private final GrpcHttp2ConnectionHandler handler;

  private GrpcConnection(GrpcHttp2ConnectionHandler handler) {
    this.handler = handler;
  }

  /// Returns credentials that replace gRPC's protocol negotiation.
  ///
  /// @param firstHandler creates the handler that reads a new connection's first bytes
  public static ServerCredentials credentials(
      boolean secure, Function<GrpcConnection, ChannelHandler> firstHandler) {
    return InternalNettyServerCredentials.create(
        new InternalProtocolNegotiator.ProtocolNegotiator() {
          @Override
          public AsciiString scheme() {
            return AsciiString.of(secure ? "https" : "http");
          }

          @Override
          public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
            return firstHandler.apply(new GrpcConnection(handler));
          }

          @Override
          public void close() {}
        });
  }

  /// Makes frames pass [FrameLimits], [Http2Requests], [ForeignOrigins] and [MessageLengths], in
  /// this order, before gRPC sees them.
  ///
  /// @param pages null for a gRPC-only port
  public void interceptFrames(
      int maxMessageBytes,
      int maxStreams,
      BrowserGuard guard,
      Http2Requests.@Nullable ExchangeFactory pages,
      Function<ChannelHandlerContext, ChannelHandler> timeSlices) {
    MessageLengths.install(handler, maxMessageBytes, true);
    ForeignOrigins.install(handler, guard);
    if (pages != null) {
      Http2Requests.install(handler, pages);
    }
    FrameLimits.install(handler, maxStreams, timeSlices);
  }

  /// The state of the connection and its streams.
  public Http2Connection http2() {
    return handler.connection();
  }

  /// Puts gRPC's handler into the pipeline, after the caller's.
  ///
  /// @param session null for plaintext
  /// @param drain sends GOAWAY on the connection
  public void start(ChannelHandlerContext ctx, @Nullable SSLSession session, Runnable drain) {
    Attributes.Builder attributes =
        Attributes.newBuilder()
            .set(ConnectionMemory.OF_TRANSPORT, ConnectionMemory.of(ctx.channel()))
            .set(
                ResponseChunks.OF_TRANSPORT,
                (call, headers) -> new GrpcChunks(handler, ctx.channel(), call, headers))
            .set(StreamRejection.DRAIN, drain)
            .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, ctx.channel().localAddress())
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, ctx.channel().remoteAddress())
            .set(
                GrpcAttributes.ATTR_SECURITY_LEVEL,
                session == null ? SecurityLevel.NONE : SecurityLevel.PRIVACY_AND_INTEGRITY);
    if (session != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, session);
    }
    ctx.pipeline()
        .addAfter(ctx.name(), null, InternalProtocolNegotiators.grpcNegotiationHandler(handler))
        .addAfter(ctx.name(), null, new NoCancellations());
    // On this event the negotiation handler replaces itself with gRPC's handler.
    ctx.fireUserEventTriggered(
        InternalProtocolNegotiationEvent.withAttributes(
            InternalProtocolNegotiationEvent.getDefault(), attributes.build()));
  }
}
