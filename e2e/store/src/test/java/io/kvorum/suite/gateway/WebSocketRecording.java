package io.kvorum.suite.gateway;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A WebSocket and the messages it has received.
final class WebSocketRecording implements WebSocket.Listener {

  private static final String END = "closed";

  private final BlockingQueue<String> messages = new LinkedBlockingQueue<>();
  private final StringBuilder message = new StringBuilder();

  private WebSocketRecording() {}

  /// An open one.
  record Open(WebSocket socket, WebSocketRecording tape) {
    /// The next message, or that it was closed.
    String next(Duration bound) throws InterruptedException {
      String next = tape.messages.poll(bound.toNanos(), TimeUnit.NANOSECONDS);
      if (next == null) {
        throw new AssertionError("nothing came within " + bound);
      }
      return next;
    }
  }

  /// @param token empty: none is named
  static Open open(HttpClient http, URI url, String token) {
    var tape = new WebSocketRecording();
    WebSocket.Builder builder = http.newWebSocketBuilder();
    if (!token.isEmpty()) {
      builder.subprotocols("Bearer", token);
    }
    return new Open(builder.buildAsync(url, tape).join(), tape);
  }

  @Override
  public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
    message.append(part);
    if (last) {
      messages.add(message.toString());
      message.setLength(0);
    }
    return WebSocket.Listener.super.onText(socket, part, last);
  }

  @Override
  public CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
    messages.add(END);
    return WebSocket.Listener.super.onClose(socket, code, reason);
  }

  /// etcd says no farewell.
  @Override
  public void onError(WebSocket socket, Throwable error) {
    messages.add(END);
  }
}
