package io.kvorum.node.runtime.port;

import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.node.runtime.limits.ConnectionMemory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/// Limits the event loop time that an HTTP/2 connection can use.
///
/// The connection runs in [TimeSlices]. It is closed if it floods the server with settings changes,
/// each of which visits all its streams, or with calls that it cancels at once.
public final class FrameLimits extends Http2FrameListenerDecorator {

  private static final int WINDOW_SECONDS = 10;

  /// Clients that measure their connection change their window a few times, the others never.
  private static final int MAX_SETTINGS = 100;

  /// More than a client has open that ends all of its watches at once.
  private static final int MAX_RESETS = 20_000;

  /// What a stream costs while nothing is sent on it, with room to spare.
  private static final int STREAM_BYTES = 32 * 1024;

  /// What it is charged while it is open, beside its headers.
  private static final int OPEN_STREAM_BYTES = 6 * 1024;

  private static final int HEADER_BYTES = 64;

  private final Http2Connection connection;

  /// Gives back what a stream was charged.
  private final Http2Connection.PropertyKey refund;

  private boolean begun;
  private long windowNanos;
  private int settingsInWindow;

  private FrameLimits(GrpcHttp2ConnectionHandler handler) {
    super(handler.decoder().frameListener());
    connection = handler.connection();
    refund = connection.newKey();
    connection.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamClosed(Http2Stream stream) {
            if (stream.getProperty(refund) instanceof Runnable charged) {
              charged.run();
            }
          }
        });
  }

  /// Holds the connections of a port to the limits, and to so many calls at a time, or to fewer
  /// where memory is short.
  public static NettyServerBuilder limit(NettyServerBuilder port, int calls) {
    long room = Runtime.getRuntime().maxMemory() / STREAM_BYTES;
    return port.maxConcurrentCallsPerConnection((int) Math.min(calls, room))
        .maxRstFramesPerWindow(MAX_RESETS, WINDOW_SECONDS);
  }

  /// Holds a connection that is about to begin to the limits.
  static void install(GrpcHttp2ConnectionHandler handler) {
    handler.decoder().frameListener(new FrameLimits(handler));
  }

  /// The protocol of a port for gRPC alone, within the limits.
  ///
  /// @param tls null: plaintext alone
  /// @param plain whether plaintext is spoken, too
  public static ServerCredentials credentials(
      @Nullable SslContext tls, boolean plain, int maxMessageBytes) {
    // Members are never told to come back later; their port bounds what has arrived.
    var endless = new RequestMemory(Long.MAX_VALUE);
    ProtocolNegotiator usual =
        tls == null
            ? InternalProtocolNegotiators.serverPlaintext()
            : InternalProtocolNegotiators.serverTls(tls);
    return InternalNettyServerCredentials.create(
        new ProtocolNegotiator() {
          @Override
          public AsciiString scheme() {
            return usual.scheme();
          }

          @Override
          public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
            MessageLengths.install(handler, maxMessageBytes, endless);
            install(handler);
            return tls != null && plain
                ? new PlainOrTls(handler, usual)
                : usual.newHandler(handler);
          }

          @Override
          public void close() {
            usual.close();
          }
        });
  }

  /// Netty's decoder tells of all headers in this form.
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
    Http2Stream stream = connection.stream(streamId);
    if (stream != null && stream.getProperty(refund) == null) {
      ConnectionMemory.Account account = ConnectionMemory.of(ctx.channel());
      long bytes = OPEN_STREAM_BYTES + bytesOf(headers);
      account.add(bytes);
      stream.<Runnable>setProperty(refund, () -> account.add(-bytes));
    }
    super.onHeadersRead(
        ctx, streamId, headers, streamDependency, weight, exclusive, padding, endStream);
  }

  private static long bytesOf(Http2Headers headers) {
    // gRPC keeps these two apart from the others.
    long bytes = length(headers.path()) + length(headers.authority());
    for (var header : headers) {
      bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  private static long length(@Nullable CharSequence text) {
    return text == null ? 0 : text.length();
  }

  /// Settings are the first that comes, before anything that costs.
  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    if (!begun) {
      begun = true;
      ctx.pipeline().addBefore(ctx.name(), null, new TimeSlices(System::nanoTime));
      ctx.pipeline().addLast(ConnectionMemory.of(ctx.channel()));
    }
    long now = System.nanoTime();
    if (now - windowNanos > WINDOW_SECONDS * 1_000_000_000L) {
      windowNanos = now;
      settingsInWindow = 0;
    }
    if (++settingsInWindow > MAX_SETTINGS) {
      throw Http2Exception.connectionError(
          Http2Error.ENHANCE_YOUR_CALM,
          "more than %d settings in %d seconds",
          MAX_SETTINGS,
          WINDOW_SECONDS);
    }
    super.onSettingsRead(ctx, settings);
  }
}
