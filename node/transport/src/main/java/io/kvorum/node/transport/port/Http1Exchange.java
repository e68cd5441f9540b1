package io.kvorum.node.transport.port;

import com.google.protobuf.ByteString;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.http.HttpRequestHandler;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.EventExecutor;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One request and its response on an HTTP/1.1 connection.
final class Http1Exchange implements HttpReply {

  /// How much of an unwanted body is read and discarded.
  private static final int MAX_UNWANTED_BYTES = 64 * 1024;

  private final Http1Handler handler;
  private final ChannelHandlerContext ctx;
  private boolean keepAlive;
  private final boolean head;
  private final HttpVersion version;
  private final boolean awaitsContinue;

  /// The remaining bytes of the body; negative if its length is unknown.
  private long missingBytes;

  private long unwantedBytes;
  private @Nullable HttpRequestHandler bodyHandler;
  private @Nullable PendingResponse page;
  private ChannelFuture lastWrite;
  private boolean received;
  private boolean reading;
  private boolean continued;
  private boolean begun;
  private boolean answered;
  private boolean staysOpen;

  Http1Exchange(
      Http1Handler handler, ChannelHandlerContext ctx, HttpRequest request, boolean keepAlive) {
    this.handler = handler;
    this.ctx = ctx;
    this.lastWrite = ctx.newSucceededFuture();
    this.keepAlive = keepAlive;
    this.head = request.method().equals(HttpMethod.HEAD);
    this.version =
        request.decoderResult().isSuccess()
                && request.protocolVersion().equals(HttpVersion.HTTP_1_0)
            ? HttpVersion.HTTP_1_0
            : HttpVersion.HTTP_1_1;
    this.awaitsContinue = HttpUtil.is100ContinueExpected(request);
    this.missingBytes = request.decoderResult().isSuccess() ? bodyBytes(request) : 0;
  }

  private static long bodyBytes(HttpRequest request) {
    return HttpUtil.isTransferEncodingChunked(request) ? -1 : HttpUtil.getContentLength(request, 0);
  }

  // ---- The request

  /// Whether to accept the body.
  ///
  /// @param unwanted whether no handler reads it
  boolean expectsBody(boolean unwanted) {
    return !unwanted || missingBytes <= MAX_UNWANTED_BYTES;
  }

  /// Responds with a page once the body has been discarded.
  void page(Supplier<CompletableFuture<HttpAnswer>> source) {
    page = new PendingResponse(this, source);
    sendContinue();
  }

  void handleWith(HttpHandler.HandlerFactory handlerFactory) {
    bodyHandler = handlerFactory.open(this);
  }

  boolean isReceived() {
    return received;
  }

  /// Whether the response is still sent after the client has shut down its output.
  boolean outlivesInput() {
    return answered || bodyHandler == null || bodyHandler.outlivesInput();
  }

  /// Marks the request as completely received.
  void received() {
    received = true;
    missingBytes = 0;
    handler.requestReceived();
  }

  /// Handles a malformed chunk. The start of the next request is unknown, so the connection closes.
  void unreadable() {
    keepAlive = false;
    received();
    gone();
    if (begun || answered) {
      var _ = ctx.close();
    } else {
      answer(HttpAnswer.badRequest());
    }
  }

  void receive(ByteBuf content, boolean last) {
    int bytes = content.readableBytes();
    missingBytes = missingBytes < 0 ? missingBytes : missingBytes - bytes;
    if (last) {
      received();
      // Keep a read pending, to notice when the client disconnects.
      handler.readNextRequest(ctx);
    }
    HttpRequestHandler listener = bodyHandler;
    if (listener == null || answered) {
      readAway(bytes, last);
      return;
    }
    reading = false;
    if (bytes > 0) {
      listener.chunk(ByteBufUtil.getBytes(content));
    }
    if (last) {
      listener.bodyEnded();
    } else if (bytes == 0 || answered) {
      handler.read(ctx);
    }
  }

  private void readAway(int bytes, boolean last) {
    unwantedBytes += bytes;
    if (!last) {
      if (unwantedBytes <= MAX_UNWANTED_BYTES) {
        handler.read(ctx);
      } else if (answered) {
        handler.linger(ctx);
      } else {
        answer(HttpAnswer.text(413, "Request Entity Too Large\n"));
      }
    } else if (answered) {
      over();
    } else if (page != null) {
      page.ask();
    }
  }

  void drain() {
    if (bodyHandler != null && !answered) {
      bodyHandler.drain();
    } else if (answered) {
      var _ = ctx.close();
    }
  }

  void gone() {
    if (page != null) {
      page.cancel();
    }
    if (bodyHandler != null && !answered) {
      bodyHandler.gone();
    }
  }

  @Override
  public EventExecutor loop() {
    return ctx.executor();
  }

  @Override
  public ConnectionMemory memory() {
    return ConnectionMemory.of(ctx.channel());
  }

  @Override
  public void readMore() {
    if (!received && !reading) {
      reading = true;
      sendContinue();
      handler.read(ctx);
    }
  }

  private void sendContinue() {
    if (awaitsContinue && !continued) {
      continued = true;
      Http1Handler.sendContinue(ctx);
    }
  }

  @Override
  public void bodyWithin(long millis) {
    if (!received) {
      handler.bodyWithin(ctx, millis);
    }
  }

  // ---- The response

  @Override
  public void answer(HttpAnswer answer) {
    if (answered || !ctx.channel().isActive()) {
      return;
    }
    var response =
        new DefaultFullHttpResponse(
            version,
            HttpResponseStatus.valueOf(answer.status()),
            head ? Unpooled.EMPTY_BUFFER : wrapped(answer.body()));
    fill(response, answer);
    response.headers().set(HttpHeaderNames.CONTENT_LENGTH, answer.body().size());
    others(response, answer);
    staysOpen = keepAlive && !handler.isDraining() && restIsShort();
    HttpUtil.setKeepAlive(response, staysOpen);
    finish(ctx.writeAndFlush(response));
  }

  @Override
  public void begin(HttpAnswer answer) {
    begun = true;
    var response = new DefaultHttpResponse(version, HttpResponseStatus.valueOf(answer.status()));
    fill(response, answer);
    others(response, answer);
    // Before HTTP/1.1, only closing the connection can end a response of unknown length.
    boolean hasLength = HttpUtil.isContentLengthSet(response);
    boolean chunked = !hasLength && version.equals(HttpVersion.HTTP_1_1);
    staysOpen = keepAlive && (chunked || hasLength) && !handler.isDraining();
    HttpUtil.setTransferEncodingChunked(response, chunked);
    HttpUtil.setKeepAlive(response, staysOpen);
    var _ = ctx.writeAndFlush(response);
  }

  private static void fill(HttpResponse response, HttpAnswer answer) {
    if (!answer.contentType().isEmpty()) {
      response.headers().set(HttpHeaderNames.CONTENT_TYPE, answer.contentType());
    }
  }

  private static void others(HttpResponse response, HttpAnswer answer) {
    answer.headers().forEach(header -> response.headers().set(header.getKey(), header.getValue()));
  }

  @Override
  public void write(ByteBuf chunk, Runnable written) {
    ctx.writeAndFlush(new DefaultHttpContent(chunk))
        .addListener((ChannelFutureListener) _ -> written.run());
  }

  @Override
  public void end() {
    if (!answered) {
      finish(ctx.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
    }
  }

  @Override
  public void breakOff() {
    if (!answered) {
      answered = true;
      var _ = ctx.close();
    }
  }

  static ByteBuf wrapped(ByteString bytes) {
    return Unpooled.wrappedBuffer(bytes.asReadOnlyByteBufferList().toArray(ByteBuffer[]::new));
  }

  /// Whether the rest of the body is short enough to discard, so that the connection can be reused.
  private boolean restIsShort() {
    return received || missingBytes <= MAX_UNWANTED_BYTES;
  }

  private void finish(ChannelFuture written) {
    lastWrite = written;
    answered = true;
    if (received) {
      if (staysOpen) {
        over();
      } else {
        written.addListener(ChannelFutureListener.CLOSE);
      }
    } else if (staysOpen && (!awaitsContinue || continued)) {
      // Discard the rest of the body first. A read that is already pending will deliver it.
      if (!reading) {
        handler.read(ctx);
      }
    } else {
      written.addListener(_ -> endOutput());
      handler.linger(ctx);
    }
  }

  /// Shuts down the output, while further input is discarded.
  private void endOutput() {
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    if (tls != null) {
      var _ = tls.closeOutbound();
    } else if (ctx.channel() instanceof DuplexChannel channel) {
      var _ = channel.shutdownOutput();
    }
  }

  private void over() {
    if (staysOpen) {
      handler.nextRequest(ctx, lastWrite);
    } else {
      var _ = ctx.close();
    }
  }
}
