package io.kvorum.node.transport.internals;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.limits.CpuLimit;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The first handler on a gRPC port that accepts both plaintext and TLS. The first byte decides
/// which it is.
public final class PlainOrTls extends ByteToMessageDecoder {

  /// The first byte of a TLS connection. No HTTP request starts with it.
  public static final int TLS_HANDSHAKE = 22;

  /// A connection that sends nothing for this long is closed.
  private static final long DECISION_SECONDS = CpuLimit.OF_PROCESS.stretch(10);

  private final GrpcHttp2ConnectionHandler grpc;
  private final ProtocolNegotiator tls;

  PlainOrTls(GrpcHttp2ConnectionHandler grpc, ProtocolNegotiator tls) {
    this.grpc = grpc;
    this.tls = tls;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    Timers.forClient(
        ctx.executor(), DECISION_SECONDS, TimeUnit.SECONDS, () -> closeIfUndecided(ctx));
  }

  private static void closeIfUndecided(ChannelHandlerContext ctx) {
    if (!ctx.isRemoved()) {
      var _ = ctx.close();
    }
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    ProtocolNegotiator chosen =
        in.getUnsignedByte(in.readerIndex()) == TLS_HANDSHAKE
            ? tls
            : InternalProtocolNegotiators.serverPlaintext();
    ctx.pipeline().addAfter(ctx.name(), null, chosen.newHandler(grpc));
    // grpc-netty's own start event came before there was a handler for it.
    ctx.fireUserEventTriggered(InternalProtocolNegotiationEvent.getDefault());
    ctx.pipeline().remove(this);
  }
}
