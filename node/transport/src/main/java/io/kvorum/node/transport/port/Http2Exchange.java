package io.kvorum.node.transport.port;

import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.http.HttpRequestHandler;
import io.kvorum.node.transport.internals.Http2Requests;
import io.kvorum.node.transport.limits.ConnectionMemory;
import io.kvorum.node.transport.logging.Protection;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One request and its response on an HTTP/2 stream. Body bytes are acknowledged only when the
/// handler asks for them, so the flow-control window bounds the buffer.
final class Http2Exchange implements HttpReply, Http2Requests.Exchange {

  private static final AsciiString CONTENT_TYPE = AsciiString.of("content-type");
  private static final AsciiString CONTENT_LENGTH = AsciiString.of("content-length");

  /// The memory of a waiting frame beyond its bytes.
  private static final int CHUNK_BYTES = 32;

  private final ChannelHandlerContext ctx;
  private final Http2ConnectionHandler handler;
  private final OpenExchanges exchanges;
  private final int streamId;
  private final HttpHandler pages;

  private boolean head;
  private @Nullable HttpRequestHandler bodyHandler;
  private @Nullable PendingResponse page;
  private Timers.@Nullable Timer deadline;

  /// Data frames that the handler has not read yet. The flow-control window bounds them.
  private final ArrayDeque<byte[]> waiting = new ArrayDeque<>();

  private boolean wanted;
  private boolean handing;
  private boolean ended;
  private boolean endReported;
  private boolean answered;

  Http2Exchange(
      ChannelHandlerContext ctx,
      Http2ConnectionHandler handler,
      OpenExchanges exchanges,
      int streamId,
      HttpHandler pages) {
    this.ctx = ctx;
    this.handler = handler;
    this.exchanges = exchanges;
    this.streamId = streamId;
    this.pages = pages;
  }

  // ---- The request

  @Override
  public void receiveHeaders(Http2Headers headers) {
    String method = text(headers.method());
    head = method.equals("HEAD");
    HttpCall.Client client = RemoteClient.of(ctx);
    HttpCall call;
    try {
      call = HttpCall.of(method, text(headers.path()), toMap(headers), client);
    } catch (IllegalArgumentException _) {
      page(() -> CompletableFuture.completedFuture(HttpAnswer.badRequest()));
      return;
    }
    HttpHandler.HandlerFactory handlerFactory = pages.handlerFactory(call);
    if (handlerFactory == null) {
      page(() -> pages.answer(call));
    } else {
      handleWith(handlerFactory);
    }
  }

  private static Map<String, String> toMap(Http2Headers from) {
    var headers = new HashMap<String, String>();
    from.forEach(
        header -> headers.putIfAbsent(header.getKey().toString(), header.getValue().toString()));
    if (from.authority() != null) {
      headers.put("host", text(from.authority()));
    }
    return headers;
  }

  private static String text(@Nullable CharSequence value) {
    return value == null ? "" : value.toString();
  }

  /// Responds with a page once the body has been discarded.
  private void page(Supplier<CompletableFuture<HttpAnswer>> source) {
    page = new PendingResponse(this, source);
  }

  private void handleWith(HttpHandler.HandlerFactory handlerFactory) {
    exchanges.add(this);
    bodyHandler = handlerFactory.open(this);
  }

  /// Tells a long-running handler to end.
  void drain() {
    if (bodyHandler != null && !answered) {
      bodyHandler.drain();
    }
  }

  @Override
  public int receive(ByteBuf data, int padding, boolean last) {
    int bytes = data.readableBytes();
    boolean kept = bodyHandler != null && !answered && bytes > 0;
    if (kept) {
      waiting.add(ByteBufUtil.getBytes(data));
      memory().keep(CHUNK_BYTES + bytes);
    }
    if (last) {
      ended();
    } else {
      handOnInSlices();
    }
    return kept ? padding : bytes + padding;
  }

  @Override
  public void ended() {
    ended = true;
    if (answered) {
      cancelDeadline();
    }
    if (page != null) {
      LoopRounds.ofClients(loop()).take(memory().flow(), page::ask);
    } else {
      handOnInSlices();
    }
  }

  /// Runs [#handOn] in a time slice of its own, because one chunk of a connection's input can
  /// complete hundreds of costly requests.
  private void handOnInSlices() {
    if (wanted && (ended || !waiting.isEmpty())) {
      LoopRounds.ofClients(loop()).take(memory().flow(), this::handOn);
    }
  }

  /// Delivers the chunks that the handler has requested.
  private void handOn() {
    HttpRequestHandler listener = bodyHandler;
    if (handing || listener == null) {
      return;
    }
    handing = true;
    while (!answered && !waiting.isEmpty() && wanted) {
      wanted = false;
      byte[] chunk = nextChunk();
      acknowledge(chunk.length);
      listener.chunk(chunk);
    }
    if (!answered && ended && waiting.isEmpty() && wanted && !endReported) {
      endReported = true;
      cancelDeadline();
      listener.bodyEnded();
    }
    handing = false;
  }

  private byte[] nextChunk() {
    byte[] chunk = waiting.remove();
    memory().keep(-CHUNK_BYTES - chunk.length);
    return chunk;
  }

  private void acknowledge(int bytes) {
    Http2Stream stream = stream();
    if (stream == null) {
      return;
    }
    try {
      if (handler.decoder().flowController().consumeBytes(stream, bytes)) {
        ctx.channel().flush();
      }
    } catch (Http2Exception e) {
      reset(Http2Error.INTERNAL_ERROR);
    }
  }

  private @Nullable Http2Stream stream() {
    return handler.connection().stream(streamId);
  }

  private void reset(Http2Error error) {
    var _ = handler.resetStream(ctx, streamId, error.code(), ctx.newPromise());
    ctx.channel().flush();
  }

  @Override
  public void gone() {
    if (page != null) {
      page.cancel();
    }
    exchanges.remove(this);
    while (!waiting.isEmpty()) {
      var _ = nextChunk();
    }
    cancelDeadline();
    if (bodyHandler != null && !answered) {
      answered = true;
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
    wanted = true;
    ctx.executor().execute(this::handOnInSlices);
  }

  @Override
  public void bodyWithin(long millis) {
    cancelDeadline();
    if (millis > 0 && !ended) {
      deadline =
          Timers.forClient(
              ctx.executor(),
              millis,
              TimeUnit.MILLISECONDS,
              () -> {
                memory()
                    .protections()
                    .record(Protection.SLOW_REQUEST, memory(), "its request is incomplete");
                reset(Http2Error.CANCEL);
              });
    }
  }

  private void cancelDeadline() {
    if (deadline != null) {
      deadline.cancel();
      deadline = null;
    }
  }

  // ---- The response

  @Override
  public void answer(HttpAnswer answer) {
    if (answered || stream() == null) {
      return;
    }
    Http2Headers headers = headers(answer);
    headers.setInt(CONTENT_LENGTH, answer.body().size());
    addOthers(headers, answer);
    boolean bodyless = head || answer.body().isEmpty();
    answered();
    var _ = handler.encoder().writeHeaders(ctx, streamId, headers, 0, bodyless, ctx.newPromise());
    if (!bodyless) {
      var _ = writeData(Http1Exchange.wrapped(answer.body()), true);
    }
    sent();
  }

  @Override
  public void begin(HttpAnswer answer) {
    if (stream() != null) {
      Http2Headers headers = headers(answer);
      addOthers(headers, answer);
      var _ = handler.encoder().writeHeaders(ctx, streamId, headers, 0, false, ctx.newPromise());
      ctx.flush();
    }
  }

  private static Http2Headers headers(HttpAnswer answer) {
    // Netty would throw on a malformed value that a response repeats, such as the request's origin.
    var headers =
        new DefaultHttp2Headers(
            /* validateNames= */ true, /* validateValues= */ false, /* arraySizeHint= */ 16);
    headers.status(Integer.toString(answer.status()));
    if (!answer.contentType().isEmpty()) {
      headers.set(CONTENT_TYPE, answer.contentType());
    }
    return headers;
  }

  private static void addOthers(Http2Headers headers, HttpAnswer answer) {
    answer
        .headers()
        .forEach(header -> headers.set(AsciiString.of(header.getKey()), header.getValue()));
  }

  @Override
  public void write(ByteBuf chunk, Runnable written) {
    if (stream() == null) {
      chunk.release();
    } else {
      writeData(chunk, false).addListener(_ -> written.run());
      ctx.channel().flush();
    }
  }

  @Override
  public void end() {
    if (!answered && stream() != null) {
      answered();
      var _ = writeData(Unpooled.EMPTY_BUFFER, true);
      sent();
    }
  }

  @Override
  public void breakOff() {
    if (!answered && stream() != null) {
      answered();
      reset(Http2Error.CANCEL);
    }
  }

  private ChannelPromise writeData(ByteBuf data, boolean last) {
    ChannelPromise promise = ctx.newPromise();
    memory()
        .write(
            data,
            promise,
            (slice, written) -> {
              var _ =
                  handler
                      .encoder()
                      .writeData(ctx, streamId, slice, 0, last && written.equals(promise), written);
            });
    return promise;
  }

  /// Marks the request as answered. Further input is discarded.
  private void answered() {
    answered = true;
    exchanges.remove(this);
    cancelDeadline();
    while (!waiting.isEmpty()) {
      acknowledge(nextChunk().length);
    }
  }

  /// Flushes the whole pipeline, so that the connection handler sends the data that flow control
  /// holds. Further input is discarded for a moment, because some clients drop the response if the
  /// stream is reset at once.
  private void sent() {
    ctx.channel().flush();
    if (!ended) {
      deadline =
          Timers.forClient(
              ctx.executor(),
              ClientTimeouts.USUAL.lingerMillis(),
              TimeUnit.MILLISECONDS,
              () -> reset(Http2Error.NO_ERROR));
    }
  }
}
