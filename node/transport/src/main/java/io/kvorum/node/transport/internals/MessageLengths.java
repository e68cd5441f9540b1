package io.kvorum.node.transport.internals;

import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.kvorum.node.net.limits.OversizedEntries;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.Upload;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.Methods;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/// Reads the length prefix of each gRPC message. It fails the stream early if the message is too
/// large, with etcd's error. It holds a message back while that waits for memory: gRPC then opens
/// no window for the rest of it.
final class MessageLengths extends Http2FrameListenerDecorator {

  /// The gRPC message prefix: a compression flag and a four-byte length.
  private static final int HEAD_BYTES = 5;

  /// gRPC's memory overhead per frame.
  private static final int FRAME_BYTES = 128;

  /// The most that gzip makes of one byte.
  private static final int MAX_INFLATION = 1_032;

  /// The size limit of a peer's message, unless it carries one large entry.
  private static final int PEER_BYTES = 3 << 19;

  private final GrpcHttp2ConnectionHandler handler;
  private final int maxMessageBytes;
  private final boolean forClients;
  private final Http2Connection.PropertyKey places;
  private final Http2Connection.PropertyKey paths;

  private MessageLengths(
      GrpcHttp2ConnectionHandler handler, int maxMessageBytes, boolean forClients) {
    super(handler.decoder().frameListener());
    this.handler = handler;
    this.maxMessageBytes = maxMessageBytes;
    this.forClients = forClients;
    this.places = handler.connection().newKey();
    this.paths = handler.connection().newKey();
    handler
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                Place place = stream.getProperty(places);
                if (place != null) {
                  place.close();
                }
              }
            });
  }

  /// @param forClients false on the peer port, where messages are only counted, and never wait
  static void install(GrpcHttp2ConnectionHandler handler, int maxMessageBytes, boolean forClients) {
    handler.decoder().frameListener(new MessageLengths(handler, maxMessageBytes, forClients));
  }

  /// A stream's position in its sequence of messages.
  private final class Place {
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private final Upload upload;
    private int headBytes;
    private boolean isCompressed;
    private long messages;

    /// The unsigned length, from the prefix bytes read so far.
    private long length;

    private long inflatedLength;

    /// The remaining bytes of the message body.
    private long bodyBytes;

    /// What gRPC has not seen because a message waits. The stream's window bounds it.
    private @Nullable ByteBuf held;

    private boolean hasEnded;

    /// The received bytes that no call has asked for yet.
    private long unconsumed;

    Place(ChannelHandlerContext ctx, Http2Stream stream) {
      this.ctx = ctx;
      this.stream = stream;
      this.upload = new Upload(ConnectionMemory.of(ctx.channel()));
    }

    /// Takes a frame's data, and returns how much of it is consumed already.
    int receive(ByteBuf data, boolean last) throws Http2Exception {
      hasEnded = last;
      if (held != null) {
        held.writeBytes(data, data.readerIndex(), data.readableBytes());
        return 0;
      }
      int at = data.readerIndex();
      while (at < data.writerIndex()) {
        if (bodyBytes > 0) {
          int some = (int) Math.min(bodyBytes, data.writerIndex() - at);
          if (some == bodyBytes
              && upload.hasYielded()
              && !upload.mayRead(inflatedLength, this::resume, this::giveUp)) {
            return holdFrom(data, at);
          }
          at += some;
          arrived(some);
          continue;
        }
        int next = data.getUnsignedByte(at++);
        isCompressed = headBytes == 0 ? next != 0 : isCompressed;
        length = headBytes == 0 ? 0 : length << Byte.SIZE | next;
        if (++headBytes == HEAD_BYTES) {
          // gRPC holds a single request until the stream ends, so its memory cannot pass to a
          // second.
          if (++messages == 2 && hasOneRequest()) {
            int read = data.readableBytes();
            reject(ctx, stream, "kvorum: this method takes one request");
            return read;
          }
          int most =
              !forClients && length > PEER_BYTES && hasOneRequest() ? PEER_BYTES : maxMessageBytes;
          if (length > most) {
            int read = data.readableBytes();
            reject(
                ctx,
                stream,
                "grpc: received message larger than max (%d vs. %d)".formatted(length, most));
            return read;
          }
          if (!forClients && length > PEER_BYTES && length > PEER_BYTES + replicatedBytes()) {
            OversizedEntries.expect(length);
          }
          inflatedLength = isCompressed ? measureInflated(data, at) : length;
          if (!maybeBegin()) {
            return holdFrom(data, at);
          }
        }
      }
      return passOn(data, last);
    }

    private long replicatedBytes() {
      return ConnectionMemory.of(ctx.channel()).machine().requests().replicatedBytes();
    }

    /// A compressed message's inflated length if that is small, and otherwise an upper bound.
    private long measureInflated(ByteBuf data, int at) {
      if (length <= data.writerIndex() - at) {
        try (var plain =
            new GZIPInputStream(new ByteBufInputStream(data.slice(at, (int) length)))) {
          long bytes = plain.skip(Permit.SMALL_BYTES);
          if (plain.read() < 0) {
            return Math.max(bytes, length);
          }
        } catch (IOException _) {
          // The call fails when gRPC reads the message.
        }
      }
      return Math.min(maxMessageBytes, MAX_INFLATION * length);
    }

    private boolean hasOneRequest() {
      CharSequence path = stream.getProperty(paths);
      return path != null && !path.isEmpty() && Methods.hasOneRequest(path.toString().substring(1));
    }

    private int holdFrom(ByteBuf data, int at) throws Http2Exception {
      held = Unpooled.buffer().writeBytes(data, at, data.writerIndex() - at);
      return passOn(data.slice(data.readerIndex(), at - data.readerIndex()), false);
    }

    private int passOn(ByteBuf data, boolean last) throws Http2Exception {
      return listener.onDataRead(ctx, stream.id(), data, 0, last);
    }

    private boolean maybeBegin() throws Http2Exception {
      upload.release();
      headBytes = 0;
      bodyBytes = length;
      if (forClients && !upload.mayRead(inflatedLength, this::resume, this::giveUp)) {
        return false;
      }
      widenWindow();
      return true;
    }

    /// Lets the rest of a long message come without further round trips. The next one begins with a
    /// small window again.
    private void widenWindow() throws Http2Exception {
      Http2LocalFlowController windows = handler.decoder().flowController();
      int more =
          (int) Math.max(length, windows.initialWindowSize()) - windows.initialWindowSize(stream);
      if (more != 0) {
        windows.incrementWindowSize(stream, more);
      }
    }

    private void arrived(int bytes) {
      bodyBytes -= bytes;
      upload.arrived(FRAME_BYTES + bytes);
      if (bodyBytes == 0) {
        if (isCompressed) {
          upload.arrived(inflatedLength - length);
        }
        upload.completed();
      }
    }

    private void resume() {
      ByteBuf data = Objects.requireNonNull(held);
      held = null;
      try {
        widenWindow();
        var _ = receive(data, hasEnded);
        ctx.flush();
      } catch (Http2Exception e) {
        handler.onError(ctx, false, e);
      } finally {
        data.release();
      }
    }

    private void giveUp() {
      try {
        reject(ctx, stream, ApiError.TOO_MANY_REQUESTS.text());
      } catch (Http2Exception e) {
        handler.onError(ctx, false, e);
      }
    }

    private void countUnconsumed(long bytes) {
      long uncounted = Math.max(0, bytes - upload.reservedBytes());
      ConnectionMemory.of(ctx.channel()).keep(uncounted - unconsumed);
      unconsumed = uncounted;
    }

    void close() {
      upload.release();
      countUnconsumed(0);
      if (held != null) {
        held.release();
        held = null;
      }
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = handler.connection().stream(streamId);
    if (stream != null && stream.getProperty(paths) == null) {
      stream.setProperty(paths, headers.path());
    }
    super.onHeadersRead(
        ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = handler.connection().stream(streamId);
    if (stream == null) {
      return super.onDataRead(ctx, streamId, data, padding, endOfStream);
    }
    Place place = stream.getProperty(places);
    if (place == null) {
      place = new Place(ctx, stream);
      stream.setProperty(places, place);
    }
    int consumed = place.receive(data, endOfStream);
    if (stream.state() != Http2Stream.State.CLOSED) {
      place.countUnconsumed(handler.decoder().flowController().unconsumedBytes(stream));
    }
    return padding + consumed;
  }

  private void reject(ChannelHandlerContext ctx, Http2Stream stream, String why)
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
