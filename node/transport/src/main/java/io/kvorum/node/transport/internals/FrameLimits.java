package io.kvorum.node.transport.internals;

import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.logging.Protection;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Limits the event loop time that an HTTP/2 connection can use.
///
/// The connection runs in time slices. It is closed if it floods the server with settings changes,
/// each of which visits all its streams.
public final class FrameLimits extends Http2FrameListenerDecorator {

  private static final int WINDOW_SECONDS = 10;

  /// The limit of SETTINGS frames per window. Clients that estimate bandwidth send a few.
  private static final int MAX_SETTINGS = 100;

  private static final AsciiString WATCH = AsciiString.of("/etcdserverpb.Watch/Watch");

  private static final int HEADER_BYTES = 64;

  /// The flow-control window of a whole connection, as large as etcd's gets. Those of its streams
  /// bound the memory.
  private static final int CONNECTION_WINDOW_BYTES = 16 << 20;

  private final Function<ChannelHandlerContext, ChannelHandler> timeSlices;
  private final Http2Connection connection;
  private final Http2ConnectionEncoder encoder;
  private final int maxStreams;

  /// The open calls of one connection. The client queues further ones.
  private int maxCalls;

  /// The stream property that releases its charge.
  private final Http2Connection.PropertyKey refund;

  private boolean begun;
  private int allowedStreams;
  private int watchStreams;
  private long windowNanos;
  private int settingsInWindow;

  private FrameLimits(
      GrpcHttp2ConnectionHandler handler,
      int maxStreams,
      Function<ChannelHandlerContext, ChannelHandler> timeSlices) {
    super(handler.decoder().frameListener());
    this.timeSlices = timeSlices;
    this.maxStreams = maxStreams;
    encoder = handler.encoder();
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

  /// Limits the concurrent calls of a port's connections. A small heap lowers the limit.
  public static NettyServerBuilder limit(NettyServerBuilder port, int calls, HeapBudget heap) {
    return port.maxConcurrentCallsPerConnection(Math.min(calls, heap.maxConnections()));
  }

  /// Applies the limits to a new connection.
  ///
  /// @param maxStreams how far watch streams may raise the limit on calls
  /// @param timeSlices creates the handler that passes input on in time slices
  static void install(
      GrpcHttp2ConnectionHandler handler,
      int maxStreams,
      Function<ChannelHandlerContext, ChannelHandler> timeSlices) {
    handler.decoder().frameListener(new FrameLimits(handler, maxStreams, timeSlices));
  }

  /// Returns the credentials for a gRPC-only port with these limits.
  ///
  /// @param tls null for plaintext only
  /// @param plain whether plaintext is also accepted
  public static ServerCredentials credentials(
      @Nullable SslContext tls,
      boolean plain,
      int maxMessageBytes,
      Function<ChannelHandlerContext, ChannelHandler> timeSlices) {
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
            // Members never wait for memory. The port has a pool of its own.
            MessageLengths.install(handler, maxMessageBytes, false);
            ForeignOrigins.install(handler, BrowserGuard.DEFAULT);
            install(handler, 0, timeSlices);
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
    Http2Stream stream = connection.stream(streamId);
    if (stream != null && stream.getProperty(refund) == null) {
      ConnectionMemory account = ConnectionMemory.of(ctx.channel());
      long headBytes = bytesOf(headers);
      account.sawHead(headBytes);
      long bytes = ConnectionMemory.CALL_BYTES + headBytes;
      account.keep(bytes);
      int watches = WATCH.contentEquals(headers.path()) ? 1 : 0;
      watchStreams += watches;
      stream.<Runnable>setProperty(
          refund,
          () -> {
            watchStreams -= watches;
            account.keep(-bytes);
          });
      if (allowedStreams < maxStreams) {
        checkStreams(ctx, account);
      }
    }
    super.onHeadersRead(
        ctx, streamId, headers, streamDependency, weight, exclusive, padding, endStream);
  }

  /// Raises the limit on streams, so that calls do not queue behind watches, which may never end.
  private void checkStreams(ChannelHandlerContext ctx, ConnectionMemory account) {
    if (allowedStreams - watchStreams < maxCalls / 2) {
      allowedStreams = Math.min(maxStreams, watchStreams + maxCalls);
      var raised = new Http2Settings().maxConcurrentStreams(allowedStreams);
      var _ = encoder.writeSettings(ctx, raised, ctx.newPromise());
    } else if (connection.numActiveStreams() == allowedStreams) {
      account
          .protections()
          .record(Protection.STREAMS, account.flow(), "its further calls wait until open ones end");
    }
  }

  private static long bytesOf(Http2Headers headers) {
    // gRPC keeps these two apart from the others. An HTTP route keeps decoded copies of the path.
    long bytes = 3 * length(headers.path()) + length(headers.authority());
    for (var header : headers) {
      bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  private static long length(@Nullable CharSequence text) {
    return text == null ? 0 : text.length();
  }

  /// Installs the handlers on the first SETTINGS frame, which precedes all expensive frames.
  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    if (!begun) {
      begun = true;
      maxCalls = ConnectionMemory.of(ctx.channel()).machine().heap().maxConnections();
      allowedStreams = maxCalls;
      ctx.pipeline().addBefore(ctx.name(), null, timeSlices.apply(ctx));
      ctx.pipeline().addLast(ConnectionMemory.of(ctx.channel()));
      Http2LocalFlowController windows = connection.local().flowController();
      Http2Stream all = connection.connectionStream();
      windows.incrementWindowSize(
          all, Math.max(0, CONNECTION_WINDOW_BYTES - windows.initialWindowSize(all)));
    }
    long now = System.nanoTime();
    if (now - windowNanos > WINDOW_SECONDS * 1_000_000_000L) {
      windowNanos = now;
      settingsInWindow = 0;
    }
    if (++settingsInWindow > MAX_SETTINGS) {
      ConnectionMemory.of(ctx.channel())
          .protections()
          .record(
              Protection.FRAME_FLOOD, ctx.channel().remoteAddress(), "its connection is closed");
      throw Http2Exception.connectionError(
          Http2Error.ENHANCE_YOUR_CALM,
          "more than %d settings in %d seconds",
          MAX_SETTINGS,
          WINDOW_SECONDS);
    }
    super.onSettingsRead(ctx, settings);
  }
}
