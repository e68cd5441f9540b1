package io.kvorum.node.transport.http;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Answers HTTP requests. It is called on an event loop and must not block.
public interface HttpHandler {
  /// Answers a request whose body is not needed.
  CompletableFuture<HttpAnswer> answer(HttpCall call);

  /// Returns the factory of a handler that reads this request's body, or null to use [#answer].
  default @Nullable HandlerFactory handlerFactory(HttpCall call) {
    return null;
  }

  /// Returns the factory of a handler for a WebSocket upgrade, or null to treat it as a normal
  /// request.
  default @Nullable HandlerFactory socketHandlerFactory(HttpCall call) {
    return null;
  }

  /// Creates the handler for a request's body.
  @FunctionalInterface
  interface HandlerFactory {
    HttpRequestHandler open(HttpReply reply);
  }
}
