package io.kvorum.node.runtime.http;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Answers HTTP requests. It is called on an event loop and must not block.
public interface HttpPages {
  /// Answers a request whose body nobody wants.
  CompletableFuture<HttpAnswer> answer(HttpCall call);

  /// Who takes the body of this request and answers it; null: nobody, and [#answer] has the answer.
  default @Nullable HandlerFactory handlerFactory(HttpCall call) {
    return null;
  }

  /// Who takes what comes by the WebSocket that this request asks for; null: nobody does, and it is
  /// a request like others.
  default @Nullable HandlerFactory socketHandlerFactory(HttpCall call) {
    return null;
  }

  /// Begins to take the body of a request.
  @FunctionalInterface
  interface HandlerFactory {
    HttpRequestHandler open(HttpReply reply);
  }
}
