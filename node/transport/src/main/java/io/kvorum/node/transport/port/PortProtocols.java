package io.kvorum.node.transport.port;

import io.grpc.ServerCredentials;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.internals.GrpcConnection;
import io.kvorum.node.transport.internals.PlainOrTls;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.tls.ServerTls;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Detects the protocol of an accepted connection, in its own pipeline.
///
/// ```
/// plaintext:  first byte starts a TLS handshake  -> closed, as in etcd
///             first bytes are "PRI * HTTP/2.0…"  -> gRPC's handler (HTTP/2)
///             anything else                      -> HTTP/1.1 (an h2c upgrade is ignored)
/// both:       first byte starts a TLS handshake  -> as TLS
///             anything else                      -> as plaintext
/// TLS:        client offers h2                   -> gRPC's handler
///             client offers only http/1.1        -> HTTP/1.1
///             client offers nothing              -> as plaintext
///             its certificate is rejected         -> closed
/// ```
///
/// On HTTP/2, streams without gRPC's content type get the same pages as HTTP/1.1. A connection must
/// reveal its protocol within a few seconds.
///
/// A gRPC client that was sent away connects again at once, and uses the connection as soon as the
/// server's SETTINGS arrive. So those are delayed while the port sends clients away. Closing the
/// connection instead would start the client's backoff, which grows to minutes.
final class PortProtocols {

  /// The buffers and keys of a TLS connection.
  private static final int TLS_BYTES = 16 << 10;

  /// A client has repeated its calls elsewhere long before this ends. It also limits the rate of a
  /// client's handshakes, and is below the second that a probe may take.
  private static final long DELAY_MILLIS = 500;

  /// A client that sends more than this is not waiting for SETTINGS, so a delay would be useless.
  private static final int MAX_DELAYED_BYTES = 1 << 10;

  private final @Nullable HttpHandler pages;
  private final BrowserGuard guard;
  private final Http1Connections http1;
  private final OpenConnections open;
  private final OpenExchanges exchanges;
  private final @Nullable ServerTls tls;
  private final HandshakeSteps handshakes;
  private final boolean plain;
  private final ClientTimeouts timeouts;
  private final int maxMessageBytes;

  private final int maxStreams;

  /// HTTP/2 connections that arrive before this time of [System#nanoTime] are delayed.
  private volatile long delayedUntilNanos = System.nanoTime();

  /// @param tls null for plaintext only
  /// @param plain whether plaintext is also accepted
  /// @param maxMessageBytes the size limit of a gRPC request

  PortProtocols(
      Ports.Content content,
      OpenConnections open,
      OpenExchanges exchanges,
      @Nullable ServerTls tls,
      HandshakeSteps handshakes,
      boolean plain,
      ClientTimeouts timeouts,
      int maxMessageBytes,
      int maxStreams) {
    this.maxStreams = maxStreams;
    this.timeouts = timeouts;
    this.maxMessageBytes = maxMessageBytes;

    this.pages = content.pages();
    this.guard = content.guard();
    this.http1 = new Http1Connections(timeouts);
    this.open = open;
    this.exchanges = exchanges;
    this.tls = tls;
    this.handshakes = handshakes;
    this.plain = plain;
  }

  /// Wraps the protocol detection as grpc-netty credentials.
  ServerCredentials credentials() {
    return GrpcConnection.credentials(tls != null, this::firstHandler);
  }

  private ChannelHandler firstHandler(GrpcConnection grpc) {
    HttpHandler served = pages;
    grpc.interceptFrames(
        maxMessageBytes,
        maxStreams,
        guard,
        served == null
            ? null
            : (ctx, handler, stream) ->
                new Http2Exchange(ctx, handler, exchanges, stream, guarded(served, ctx)),
        TimeSlices::ofClient);
    return new Decision(grpc, tls != null && !plain);
  }

  private HttpHandler guarded(HttpHandler served, ChannelHandlerContext ctx) {
    return new GuardedPages(served, guard, ctx.channel().localAddress());
  }

  private void sendAway(Channel channel) {
    delayedUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(DELAY_MILLIS);
    open.drain(channel);
  }

  /// The first handler of a connection: stays until the protocol is known.
  private final class Decision extends ByteToMessageDecoder {
    private final GrpcConnection grpc;

    /// Whether the connection is known to speak TLS.
    private final boolean secure;

    private @Nullable SslHandler sslHandler;
    private Timers.@Nullable Timer deadline;

    /// Set on close, so that data that is still buffered is ignored.
    private boolean hungUp;

    /// Whether the connection is known to speak HTTP/2, and waits for its start.
    private boolean delayed;

    Decision(GrpcConnection grpc, boolean secure) {
      this.grpc = grpc;
      this.secure = secure;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      setDeadline(
          ctx,
          timeouts.decisionMillis(),
          () -> {
            ConnectionMemory.of(ctx.channel())
                .protections()
                .record(
                    Protection.SLOW_REQUEST,
                    ctx.channel().remoteAddress(),
                    "it has sent no request");
            hangUp(ctx);
          });
      if (secure && tls != null) {
        tls.watch(ctx.channel());
        sslHandler = handshakes.addBefore(ctx, tls.context());
        sslHandler.setHandshakeTimeoutMillis(timeouts.decisionMillis());
        ConnectionMemory.of(ctx.channel()).keep(TLS_BYTES);
        sliceWrites(ctx);
      }
    }

    private void setDeadline(ChannelHandlerContext ctx, long millis, Runnable action) {
      if (deadline != null) {
        deadline.cancel();
      }
      deadline = Timers.forClient(ctx.executor(), millis, TimeUnit.MILLISECONDS, action);
    }

    private static void sliceWrites(ChannelHandlerContext ctx) {
      ctx.pipeline()
          .addBefore(ctx.name(), null, new WriteSlices(ConnectionMemory.of(ctx.channel())::flow));
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext ctx) {
      if (deadline != null) {
        deadline.cancel();
      }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (event instanceof SslHandshakeCompletionEvent handshake) {
        if (!handshake.isSuccess()) {
          ServerTls.failed(ctx.channel().remoteAddress(), handshake.cause());
          hangUp(ctx);
        } else if (!isAdmitted(ctx)) {
          hangUp(ctx);
        } else if (sslHandler != null
            && ApplicationProtocolNames.HTTP_2.equals(sslHandler.applicationProtocol())) {
          configureHttp2(ctx);
        }
      }
      // grpc-netty's own start event ends here: this handler starts the negotiation itself.
    }

    private boolean isAdmitted(ChannelHandlerContext ctx) {
      return tls == null
          || sslHandler == null
          || tls.rejection(sslHandler.engine().getSession(), ctx.channel().remoteAddress()) == null;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
      if (hungUp) {
        in.skipBytes(in.readableBytes());
        return;
      }
      if (delayed) {
        if (in.readableBytes() > MAX_DELAYED_BYTES) {
          startHttp2(ctx);
        }
        return;
      }
      if (!secure && in.getUnsignedByte(in.readerIndex()) == PlainOrTls.TLS_HANDSHAKE) {
        if (tls == null) {
          hangUp(ctx);
          return;
        }
        ctx.pipeline().addAfter(ctx.name(), null, new Decision(grpc, true));
        ctx.pipeline().remove(this);
        return;
      }
      ByteBuf preface = Http2CodecUtil.connectionPrefaceBuf();
      try {
        int known = Math.min(in.readableBytes(), preface.readableBytes());
        for (int i = 0; i < known; i++) {
          if (in.getByte(in.readerIndex() + i) != preface.getByte(i)) {
            configureHttp1(ctx);
            return;
          }
        }
        if (known == preface.readableBytes()) {
          configureHttp2(ctx);
        }
      } finally {
        preface.release();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      // A failed handshake or a reset is the client's problem.
      hangUp(ctx);
    }

    private void configureHttp2(ChannelHandlerContext ctx) {
      delayed = System.nanoTime() - delayedUntilNanos < 0;
      if (delayed) {
        setDeadline(ctx, DELAY_MILLIS, () -> startHttp2(ctx));
      } else {
        startHttp2(ctx);
      }
    }

    private void startHttp2(ChannelHandlerContext ctx) {
      if (hungUp || !open.addHttp2(ctx.channel(), grpc.http2())) {
        hangUp(ctx);
        return;
      }
      if (sslHandler == null) {
        sliceWrites(ctx);
      }
      SSLSession session = sslHandler == null ? null : sslHandler.engine().getSession();
      grpc.start(ctx, session, () -> sendAway(ctx.channel()));
      // Only now may this handler be removed, which passes on the buffered bytes.
      ctx.pipeline().remove(this);
    }

    private void configureHttp1(ChannelHandlerContext ctx) {
      if (pages == null || !open.addHttp1(ctx.channel())) {
        hangUp(ctx);
        return;
      }
      http1.install(ctx, guarded(pages, ctx));
      ctx.pipeline().remove(this);
    }

    private void hangUp(ChannelHandlerContext ctx) {
      hungUp = true;
      var _ = ctx.close();
    }
  }
}
