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

  /// The gRPC message prefix: a compression flag and a four-byte length.
  private static final int HEAD_BYTES = 5;

  /// gRPC's memory overhead per frame.
  private static final int FRAME_BYTES = 128;

  /// A reservation expires after this time, because the sender may never send the rest.
  private static final long RESERVED_SECONDS = 10;

  private final GrpcHttp2ConnectionHandler handler;
  private final int maxMessageBytes;
  private final RequestMemory memory;
  private final Http2Connection.PropertyKey places;

  /// The memory reserved by all streams of this connection.
  private long reservedByConnection;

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

  /// A stream's position in its sequence of messages.
  private final class Place {
    private int headBytes;

    /// The unsigned length, from the prefix bytes read so far.
    private long length;

    /// The remaining bytes of the message body.
    private long bodyBytes;

    /// The memory reserved for the last large message, until the next one or the end of the stream.
    private long taken;

    private @Nullable Future<?> reservation;

    /// The memory of the received part of the last message.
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

    /// Scans received data. Returns why the stream must fail, or null.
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
      if (!memory.maybeTake(length, reservedByConnection)) {
        return false;
      }
      taken = length;
      reservedByConnection += taken;
      reservation =
          channel.eventLoop().schedule(this::giveMemory, RESERVED_SECONDS, TimeUnit.SECONDS);
      return true;
    }

    void giveMemory() {
      if (reservation != null) {
        reservation.cancel(false);
        reservation = null;
        memory.give(taken);
        reservedByConnection -= taken;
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
    // Complete messages also use memory until the call requests them.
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
    // Tell gRPC that the client has cancelled.
    super.onRstStreamRead(ctx, id, Http2Error.CANCEL.code());
    var _ = handler.resetStream(ctx, id, Http2Error.NO_ERROR.code(), ctx.newPromise());
    ctx.flush();
  }
}
