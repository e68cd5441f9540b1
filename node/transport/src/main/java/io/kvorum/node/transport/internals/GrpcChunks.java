package io.kvorum.node.transport.internals;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.metrics.GrpcMetrics;
import io.kvorum.node.transport.rpc.ResponseChunks;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Writes a gRPC message straight to its HTTP/2 stream, because grpc-java takes only whole ones.
/// grpc-java still sends the headers and the trailers.
final class GrpcChunks implements ResponseChunks {
  private final GrpcHttp2ConnectionHandler handler;
  private final Channel channel;
  private final ServerCall<?, ?> call;
  private final Context context = Context.current();
  private final int streamId;
  private final boolean isSplit;

  /// The chunks that wait for the headers. Confined to the event loop.
  private final List<Map.Entry<ByteBuf, Runnable>> queued = new ArrayList<>();

  /// Call it while the call starts. Its headers are being read then, so its stream is the newest.
  GrpcChunks(
      GrpcHttp2ConnectionHandler handler,
      Channel channel,
      ServerCall<?, ?> call,
      Metadata headers) {
    Invariant.check(channel.eventLoop().inEventLoop(), "a call starts on its event loop");
    this.handler = handler;
    this.channel = channel;
    this.call = call;
    isSplit = headers.containsKey(SPLIT);
    streamId = handler.connection().remote().lastStreamCreated();
  }

  @Override
  public void begin(int bytes) {
    GrpcMetrics.sent(context, bytes);
    var headers = new Metadata();
    if (isSplit) {
      headers.put(SPLIT, Integer.toString(bytes));
    }
    call.sendHeaders(headers);
    if (!isSplit) {
      write(prefix(bytes), () -> {});
    }
  }

  private static ByteBuf prefix(int messageBytes) {
    return Unpooled.buffer().writeBoolean(false).writeInt(messageBytes);
  }

  @Override
  public void write(ByteBuf chunk, Runnable sent) {
    channel
        .eventLoop()
        .execute(() -> {
          queued.add(Map.entry(chunk, sent));
          if (queued.size() == 1) {
            writeQueued();
          }
        });
  }

  @Override
  public void reject() {
    channel.eventLoop().execute(this::reset);
  }

  private void reset() {
    ChannelHandlerContext ctx = channel.pipeline().context(handler);
    if (ctx == null || handler.connection().stream(streamId) == null) {
      return;
    }
    try {
      // Tell gRPC that the client has cancelled.
      handler.decoder().frameListener().onRstStreamRead(ctx, streamId, Http2Error.CANCEL.code());
      var _ =
          handler.resetStream(ctx, streamId, Http2Error.REFUSED_STREAM.code(), ctx.newPromise());
      channel.flush();
    } catch (Http2Exception e) {
      handler.onError(ctx, false, e);
    }
  }

  private void writeQueued() {
    Http2Stream stream = handler.connection().stream(streamId);
    ChannelHandlerContext ctx = channel.pipeline().context(handler);
    if (stream == null || ctx == null || !stream.state().localSideOpen()) {
      queued.forEach(chunk -> chunk.getKey().release());
    } else if (!stream.isHeadersSent()) {
      // The headers are in grpc-java's queue, whose task another thread is just submitting.
      channel.eventLoop().execute(this::writeQueued);
      return;
    } else {
      queued.forEach(chunk -> writeData(ctx, chunk.getKey(), chunk.getValue()));
    }
    queued.clear();
    channel.flush();
  }

  private void writeData(ChannelHandlerContext ctx, ByteBuf chunk, Runnable sent) {
    ChannelPromise written = ctx.newPromise();
    ConnectionMemory.of(channel)
        .write(
            chunk,
            written,
            (slice, done) -> {
              ByteBuf data =
                  isSplit ? Unpooled.wrappedBuffer(prefix(slice.readableBytes()), slice) : slice;
              var _ = handler.encoder().writeData(ctx, streamId, data, 0, false, done);
            });
    var _ =
        written.addListener(done -> {
          if (done.isSuccess()) {
            sent.run();
          }
        });
  }
}
