package io.kvorum.node.transport.port;

import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.logging.Protection;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Serves the requests of one HTTP/1.1 connection in order. One read is always pending, except
/// while a body's reader applies back pressure or a pipelined request waits.
final class Http1Handler extends ChannelInboundHandlerAdapter {

  /// Tells a connection to end after the request it is answering.
  enum Drain {
    NOW
  }

  private static final Pattern HOST = Pattern.compile("[\\w!$%&'()*+,.:;=~\\[\\]-]*");

  private final HttpHandler pages;
  private final Http1Input input;
  private final RequestDeadline deadline;
  private final LoopRounds rounds;

  private @Nullable Http1Exchange exchange;

  /// The WebSocket, if the connection was upgraded.
  private @Nullable WebSocketExchange socket;

  /// A pipelined message that waits for the current response.
  private @Nullable Object waiting;

  private boolean draining;

  /// Whether input is discarded until the client closes.
  private boolean lingering;

  /// Whether the client has shut down its output. Decoded messages may still be queued.
  private boolean inputEnded;

  private boolean readScheduled;

  /// Whether a requested message has not arrived yet.
  private boolean awaiting;

  /// Whether a message has arrived and is queued for a later round.
  private boolean queued;

  Http1Handler(HttpHandler pages, Http1Input input, RequestDeadline deadline, LoopRounds rounds) {
    this.input = input;
    this.rounds = rounds;
    this.pages = pages;
    this.deadline = deadline;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    read(ctx);
  }

  /// Requests the next message in a separate task. Otherwise already decoded messages would be
  /// handled recursively.
  void read(ChannelHandlerContext ctx) {
    if (!readScheduled) {
      readScheduled = true;
      ctx.executor().execute(() -> ask(ctx));
    }
  }

  /// Requests the next request after the loop has served other connections. Otherwise a pipelining
  /// client could monopolize the loop.
  void readNextRequest(ChannelHandlerContext ctx) {
    if (!readScheduled) {
      readScheduled = true;
      Timers.forClient(ctx.executor(), 0, TimeUnit.NANOSECONDS, () -> ask(ctx));
    }
  }

  private void ask(ChannelHandlerContext ctx) {
    readScheduled = false;
    if (queued) {
      // That message answers this request.
      return;
    }
    awaiting = true;
    ctx.read();
    if (inputEnded && awaiting) {
      awaiting = false;
      endAfterResponse(ctx);
    }
  }

  /// Closes the connection once no message is left to read, but lets a short response finish.
  private void endAfterResponse(ChannelHandlerContext ctx) {
    if (exchange == null && socket == null) {
      ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    } else if (exchange != null && exchange.isReceived() && exchange.outlivesInput()) {
      draining = true;
    } else {
      var _ = ctx.close();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    ReferenceCountUtil.release(waiting);
    waiting = null;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    awaiting = false;
    if (rounds.isRoundOver()) {
      queued = true;
      rounds.enqueue(ConnectionMemory.of(ctx.channel()).flow(), () -> runQueuedSlice(ctx, message));
    } else {
      rounds.runCharged(() -> dispatch(ctx, message));
    }
  }

  private void runQueuedSlice(ChannelHandlerContext ctx, Object message) {
    queued = false;
    if (!ctx.channel().isActive()) {
      ReferenceCountUtil.release(message);
      return;
    }
    try {
      rounds.runCharged(() -> dispatch(ctx, message));
    } catch (RuntimeException failure) {
      exceptionCaught(ctx, failure);
    }
  }

  private void dispatch(ChannelHandlerContext ctx, Object message) {
    if (socket != null) {
      try {
        input.taken(message);
        socket.receive(message);
      } finally {
        ReferenceCountUtil.release(message);
      }
    } else if (lingering) {
      input.taken(message);
      ReferenceCountUtil.release(message);
      read(ctx);
    } else if (exchange != null && exchange.isReceived()) {
      // A pipelined request. Nothing more is read until its turn.
      waiting = message;
    } else {
      try {
        input.taken(message);
        take(ctx, message);
      } finally {
        ReferenceCountUtil.release(message);
      }
    }
  }

  /// Reads again if the last read gave only part of a message. The pending request is forgotten
  /// when a read completes, so a fragmented request would otherwise never be seen.
  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (awaiting) {
      read(ctx);
    }
    ctx.fireChannelReadComplete();
  }

  private void take(ChannelHandlerContext ctx, Object message) {
    switch (message) {
      case HttpRequest request -> begin(ctx, request);
      case HttpContent content when exchange != null -> receive(exchange, content);
      default -> read(ctx);
    }
  }

  /// Whether the client asks for keep-alive. For HTTP/1.0 the first header decides, as in etcd.
  private static boolean wantsKeepAlive(HttpRequest request) {
    String first = request.headers().get(HttpHeaderNames.CONNECTION, "");
    return request.protocolVersion().isKeepAliveDefault()
        ? HttpUtil.isKeepAlive(request)
        : AsciiString.containsIgnoreCase(first, HttpHeaderValues.KEEP_ALIVE);
  }

  /// RFC 9112, 3.2: a request has one valid `Host` header. HTTP/1.0 may have none.
  private static boolean hasValidHost(HttpRequest request) {
    List<String> hosts = request.headers().getAll(HttpHeaderNames.HOST);
    return hosts.isEmpty()
        ? !request.protocolVersion().isKeepAliveDefault()
        : hosts.size() == 1 && HOST.matcher(hosts.getFirst()).matches();
  }

  private void begin(ChannelHandlerContext ctx, HttpRequest request) {
    DecoderResult result = request.decoderResult();
    if (result.isSuccess() && !hasValidHost(request)) {
      result = DecoderResult.failure(new IllegalArgumentException("invalid Host header"));
    }
    boolean keepAlive = result.isSuccess() && wantsKeepAlive(request);
    var begun = new Http1Exchange(this, ctx, request, keepAlive);
    exchange = begun;
    if (result.isFailure()) {
      begun.received();
      if (result.cause() instanceof TooLongFrameException) {
        ConnectionMemory.of(ctx.channel())
            .protections()
            .record(Protection.HEADER_SIZE, ctx.channel().remoteAddress(), "a request is rejected");
      }
      begun.answer(rejection(result.cause()));
      return;
    }
    HttpCall call;
    try {
      call =
          HttpCall.of(
              request.method().name(), request.uri(), headers(request), RemoteClient.of(ctx));
    } catch (IllegalArgumentException _) {
      begun.page(() -> CompletableFuture.completedFuture(HttpAnswer.badRequest()));
      read(ctx);
      return;
    }
    HttpHandler.HandlerFactory called =
        WebSocketExchange.isAskedFor(request) ? pages.socketHandlerFactory(call) : null;
    if (called != null) {
      exchange = null;
      deadline.requestReceived();
      socket = new WebSocketExchange(this, ctx, request, called);
      return;
    }
    HttpHandler.HandlerFactory handlerFactory = pages.handlerFactory(call);
    if (!begun.expectsBody(handlerFactory == null)) {
      begun.answer(HttpAnswer.text(413, "Request Entity Too Large\n"));
    } else if (handlerFactory != null) {
      begun.handleWith(handlerFactory);
    } else {
      begun.page(() -> pages.answer(call));
      read(ctx);
    }
  }

  private static void receive(Http1Exchange to, HttpContent content) {
    if (content.decoderResult().isFailure()) {
      to.unreadable();
      return;
    }
    to.receive(content.content(), content instanceof LastHttpContent);
  }

  private static Map<String, String> headers(HttpRequest request) {
    var headers = new HashMap<String, String>();
    request
        .headers()
        .forEach(header ->
            headers.putIfAbsent(header.getKey().toLowerCase(Locale.ROOT), header.getValue()));
    return headers;
  }

  // ---- From the exchange

  void bodyWithin(ChannelHandlerContext ctx, long millis) {
    deadline.bodyWithin(ctx, millis);
  }

  void requestReceived() {
    deadline.requestReceived();
  }

  boolean isDraining() {
    return draining;
  }

  /// Moves on to the next request once the socket has taken the response.
  void nextRequest(ChannelHandlerContext ctx, ChannelFuture response) {
    deadline.answered();
    response.addListener(_ -> nextRequest(ctx));
  }

  private void nextRequest(ChannelHandlerContext ctx) {
    exchange = null;
    if (draining) {
      var _ = ctx.close();
      return;
    }
    Object message = waiting;
    waiting = null;
    if (message == null) {
      return;
    }
    ctx.executor().execute(() -> channelRead(ctx, message));
  }

  /// Discards input for a moment after a response to an incomplete request. An immediate close
  /// could make the client lose the response.
  void linger(ChannelHandlerContext ctx) {
    exchange = null;
    lingering = true;
    deadline.lingers(ctx);
    read(ctx);
  }

  // ---- From the connection

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event == Http1Input.Shutdown.RECEIVED) {
      deadline.inputEnded(ctx);
      return;
    }
    if (event instanceof ChannelInputShutdownEvent) {
      endInput(ctx);
      return;
    }
    if (event != Drain.NOW) {
      ctx.fireUserEventTriggered(event);
      return;
    }
    draining = true;
    if (socket != null) {
      socket.drain();
    } else if (exchange == null) {
      var _ = ctx.close();
    } else {
      exchange.drain();
    }
  }

  private void endInput(ChannelHandlerContext ctx) {
    inputEnded = true;
    if (socket != null || (exchange != null && !exchange.outlivesInput())) {
      var _ = ctx.close();
    } else if (awaiting) {
      read(ctx);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    if (socket != null) {
      socket.gone();
    } else if (exchange != null) {
      exchange.gone();
    }
    ctx.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    var _ = ctx.close();
  }

  private static HttpAnswer rejection(Throwable cause) {
    return switch (cause) {
      case TooLongHttpLineException _ -> HttpAnswer.text(414, "URI Too Long\n");
      case TooLongHttpHeaderException _ ->
          HttpAnswer.text(431, "Request Header Fields Too Large\n");
      case StrictFraming.UnsupportedCoding _ ->
          HttpAnswer.text(501, "Unsupported transfer encoding\n");
      case TooLongFrameException _ -> HttpAnswer.text(413, "Request Entity Too Large\n");
      case Throwable _ -> HttpAnswer.badRequest();
    };
  }

  /// Sends `100 Continue`, which the client waits for before it sends the body.
  static void sendContinue(ChannelHandlerContext ctx) {
    var response = new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE);
    response.headers().remove(HttpHeaderNames.CONTENT_LENGTH);
    var _ = ctx.writeAndFlush(response);
  }
}
