package io.kvorum.node.runtime.port;

import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.kvorum.node.runtime.limits.ConnectionMemory;
import io.kvorum.node.runtime.rpc.ApiError;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Reads the length prefix of each gRPC message and fails the stream early if the message is too
/// large or no memory is free. The error is etcd's, not grpc-java's. Received bytes are charged to
/// the connection.
final class MessageLengths extends Http2FrameListenerDecorator {

  /// Whether it is compressed, and its length in four bytes.
  private static final int HEAD_BYTES = 5;

  /// What gRPC keeps for a frame beside its bytes.
  private static final int FRAME_BYTES = 128;

  /// Room is kept so long for a message: its sender may be gone, or never send the rest.
  private static final long RESERVED_SECONDS = 10;

  private final GrpcHttp2ConnectionHandler handler;
  private final int maxMessageBytes;
  private final RequestMemory memory;
  private final Http2Connection.PropertyKey places;

  /// What all streams of this connection have taken.
  private long takenByAll;

  private MessageLengths(
      GrpcHttp2ConnectionHandler handler, int maxMessageBytes, RequestMemory memory) {
    super(handler.decoder().frameListener());
    this.handler = handler;
    this.maxMessageBytes = maxMessageBytes;
    this.memory = memory;
    this.places = handler.connection().newKey();
    handler
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                Place place = stream.getProperty(places);
                if (place != null) {
                  place.giveMemory();
                  place.charge(0);
                }
              }
            });
  }

  static void install(
      GrpcHttp2ConnectionHandler handler, int maxMessageBytes, RequestMemory memory) {
    handler.decoder().frameListener(new MessageLengths(handler, maxMessageBytes, memory));
  }

  /// Where a stream is in its messages.
  private final class Place {
    private int headBytes;

    /// The length as far as the head has been read; unsigned.
    private long length;

    /// What is left of the message behind the head.
    private long bodyBytes;

    /// The memory that the last long message takes until the next one, or the end of the stream.
    private long taken;

    private @Nullable Future<?> reservation;

    /// The memory of what has arrived of the last message.
    private long arrived;

    private long charged;
    private final Channel channel;

    Place(Channel channel) {
      this.channel = channel;
    }

    void charge(long bytes) {
      ConnectionMemory.of(channel).add(bytes - charged);
      charged = bytes;
    }

    /// Walks over what has come; why the stream must end, or null.
    @Nullable String refusal(ByteBuf data) {
      int at = data.readerIndex();
      while (at < data.writerIndex()) {
        if (bodyBytes > 0) {
          int some = (int) Math.min(bodyBytes, data.writerIndex() - at);
          bodyBytes -= some;
          arrived += FRAME_BYTES + some;
          at += some;
          continue;
        }
        int next = data.getUnsignedByte(at++);
        length = headBytes == 0 ? 0 : length << Byte.SIZE | next;
        if (++headBytes == HEAD_BYTES) {
          if (length > maxMessageBytes) {
            return "grpc: received message larger than max (%d vs. %d)"
                .formatted(length, maxMessageBytes);
          }
          if (length > RequestMemory.FREE_BYTES && !maybeTakeMemory()) {
            return ApiError.TOO_MANY_REQUESTS.text();
          }
          headBytes = 0;
          bodyBytes = length;
          arrived = 0;
        }
      }
      return null;
    }

    private boolean maybeTakeMemory() {
      giveMemory();
      if (!memory.maybeTake(length, takenByAll)) {
        return false;
      }
      taken = length;
      takenByAll += taken;
      reservation =
          channel.eventLoop().schedule(this::giveMemory, RESERVED_SECONDS, TimeUnit.SECONDS);
      return true;
    }

    void giveMemory() {
      if (reservation != null) {
        reservation.cancel(false);
        reservation = null;
        memory.give(taken);
        takenByAll -= taken;
      }
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = handler.connection().stream(streamId);
    if (stream == null) {
      return super.onDataRead(ctx, streamId, data, padding, endOfStream);
    }
    Place place = place(ctx, stream);
    String refusal = place.refusal(data);
    if (refusal != null) {
      int read = data.readableBytes() + padding;
      refuse(ctx, stream, refusal);
      return read;
    }
    // Whole messages wait, too, while their call asks for none.
    place.charge(
        Math.max(place.arrived, handler.decoder().flowController().unconsumedBytes(stream)));
    return super.onDataRead(ctx, streamId, data, padding, endOfStream);
  }

  private Place place(ChannelHandlerContext ctx, Http2Stream stream) {
    Place place = stream.getProperty(places);
    if (place == null) {
      place = new Place(ctx.channel());
      stream.setProperty(places, place);
    }
    return place;
  }

  private void refuse(ChannelHandlerContext ctx, Http2Stream stream, String why)
      throws Http2Exception {
    Http2Headers trailers = new DefaultHttp2Headers();
    if (!stream.isHeadersSent()) {
      trailers.status(HttpResponseStatus.OK.codeAsText()).set("content-type", "application/grpc");
    }
    trailers.setInt("grpc-status", Status.Code.RESOURCE_EXHAUSTED.value()).set("grpc-message", why);
    int id = stream.id();
    var _ = handler.encoder().writeHeaders(ctx, id, trailers, 0, true, ctx.newPromise());
    // To gRPC the client has left.
    super.onRstStreamRead(ctx, id, Http2Error.CANCEL.code());
    var _ = handler.resetStream(ctx, id, Http2Error.NO_ERROR.code(), ctx.newPromise());
    ctx.flush();
  }
}
