package io.kvorum.node.transport.port;

import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.http.HttpRequestHandler;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import io.netty.util.concurrent.EventExecutor;
import java.util.Arrays;

/// A JSON gateway call over WebSocket, as in etcd. The client's messages form the request body, and
/// each line of the response is one message. A client can thus add watches to an open stream.
final class WebSocketExchange implements HttpReply {

  /// Each frame is buffered completely before it is handled.
  private static final int MAX_FRAME_BYTES = 64 * 1024;

  private static final String VERSION = "13";

  /// The subprotocol that carries the token of clients that cannot set headers.
  private static final String PROTOCOL = "Bearer";

  private final Http1Handler handler;
  private final ChannelHandlerContext ctx;
  private final HttpRequestHandler bodyHandler;
  private boolean ended;
  private boolean isInMessage;

  /// Accepts the upgrade and starts the call.
  WebSocketExchange(
      Http1Handler handler,
      ChannelHandlerContext ctx,
      HttpRequest request,
      HttpHandler.HandlerFactory handlerFactory) {
    this.handler = handler;
    this.ctx = ctx;
    var _ =
        new WebSocketServerHandshaker13("", PROTOCOL, false, MAX_FRAME_BYTES)
            .handshake(
                ctx,
                new DefaultFullHttpRequest(
                    request.protocolVersion(),
                    request.method(),
                    request.uri(),
                    Unpooled.EMPTY_BUFFER,
                    request.headers(),
                    EmptyHttpHeaders.INSTANCE));
    this.bodyHandler = handlerFactory.open(this);
  }

  static boolean isAskedFor(HttpRequest request) {
    HttpHeaders headers = request.headers();
    return request.method().equals(HttpMethod.GET)
        && headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
        && headers.contains(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
        && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY)
        && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_VERSION, VERSION, false);
  }

  // ---- From the client

  void receive(Object message) {
    switch (message) {
      case CloseWebSocketFrame close -> {
        gone();
        finish(close.retain());
      }
      // Read on only after the pong is written, so that a ping flood throttles itself.
      case PingWebSocketFrame ping ->
          ctx.writeAndFlush(new PongWebSocketFrame(ping.content().retain()))
              .addListener(_ -> readMore());
      case PongWebSocketFrame _ -> readMore();
      case WebSocketFrame chunk when !ended -> bodyHandler.chunk(bytes(chunk));
      // The end of the upgrade request.
      case Object _ -> readMore();
    }
  }

  /// Returns a frame's bytes. A newline after the last fragment marks the message as complete.
  private static byte[] bytes(WebSocketFrame chunk) {
    byte[] bytes = ByteBufUtil.getBytes(chunk.content());
    if (!chunk.isFinalFragment()) {
      return bytes;
    }
    byte[] line = Arrays.copyOf(bytes, bytes.length + 1);
    line[bytes.length] = '\n';
    return line;
  }

  void drain() {
    if (!ended) {
      bodyHandler.drain();
    }
  }

  void gone() {
    if (!ended) {
      ended = true;
      bodyHandler.gone();
    }
  }

  // ---- From the handler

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
    handler.read(ctx);
  }

  @Override
  public void bodyWithin(long millis) {
    handler.bodyWithin(ctx, millis);
  }

  @Override
  public void answer(HttpAnswer answer) {
    write(Http1Exchange.wrapped(answer.body()), () -> {});
    end();
  }

  @Override
  public void begin(HttpAnswer answer) {
    // The handshake has already sent the status and headers.
  }

  @Override
  public void write(ByteBuf line, Runnable written) {
    if (line.isReadable() && line.getByte(line.writerIndex() - 1) == '\n') {
      line.writerIndex(line.writerIndex() - 1);
    }
    ctx.writeAndFlush(new TextWebSocketFrame(line)).addListener(_ -> written.run());
  }

  @Override
  public void writePart(ByteBuf part, boolean isLast, Runnable written) {
    var frame =
        isInMessage
            ? new ContinuationWebSocketFrame(isLast, 0, part)
            : new TextWebSocketFrame(isLast, 0, part);
    isInMessage = !isLast;
    ctx.writeAndFlush(frame).addListener(_ -> written.run());
  }

  @Override
  public void end() {
    if (!ended) {
      ended = true;
      finish(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE));
    }
  }

  private void finish(CloseWebSocketFrame close) {
    ctx.writeAndFlush(close).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void breakOff() {
    ended = true;
    var _ = ctx.close();
  }
}
