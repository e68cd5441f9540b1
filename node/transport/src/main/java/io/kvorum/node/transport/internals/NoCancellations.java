package io.kvorum.node.transport.internals;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.internal.GrpcUtil;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameTypes;

/// Keeps the server from cancelling a call. etcd's Go client sends a cancelled call again, even a
/// write that has taken effect.
///
/// grpc-java resets a stream with CANCEL when the server is shut down by force, when a keep-alive
/// fails, and after an error of its own. No setting changes that. So this handler reads the
/// outgoing frames and changes the code to INTERNAL_ERROR. Clients repeat no call after it, and
/// resume their watches.
public final class NoCancellations extends ChannelOutboundHandlerAdapter {
  private static final int TYPE_OFFSET = 3;

  /// The bytes of the current frame that are still to be written.
  private int remaining;

  /// Leaves deadlines to the clients, which cancel their own calls. The server's timer would race
  /// with the client's, and end a call whose caller still waits.
  public static ServerStreamTracer.Factory withoutDeadlines(ServerStreamTracer.Factory tracers) {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        headers.discardAll(GrpcUtil.TIMEOUT_KEY);
        return tracers.newServerStreamTracer(method, headers);
      }
    };
  }

  /// Rewrites the resets in a buffer. Netty never splits a frame's header, nor a reset.
  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes) {
      int at = bytes.readerIndex() + remaining;
      while (at < bytes.writerIndex()) {
        int payload = at + Http2CodecUtil.FRAME_HEADER_LENGTH;
        if (bytes.getByte(at + TYPE_OFFSET) == Http2FrameTypes.RST_STREAM
            && bytes.getUnsignedInt(payload) == Http2Error.CANCEL.code()) {
          bytes.setInt(payload, (int) Http2Error.INTERNAL_ERROR.code());
        }
        at = payload + bytes.getUnsignedMedium(at);
      }
      remaining = at - bytes.writerIndex();
    }
    var _ = ctx.write(message, promise);
  }

  /// Flushes before it closes. After a failed keep-alive, gRPC does not flush its resets.
  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    var _ = ctx.flush().close(promise);
  }
}
