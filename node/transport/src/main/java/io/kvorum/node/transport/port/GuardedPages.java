package io.kvorum.node.transport.port;

import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpCall;
import io.kvorum.node.transport.http.HttpHandler;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The pages of a connection. They see only the requests that the guard admits, and their responses
/// get the CORS headers.
///
/// @param local the server's end of the connection
record GuardedPages(HttpHandler pages, BrowserGuard guard, @Nullable SocketAddress local)
    implements HttpHandler {

  @Override
  public CompletableFuture<HttpAnswer> answer(HttpCall call) {
    BrowserGuard.Rejection rejection = rejection(call);
    if (rejection != null) {
      return CompletableFuture.completedFuture(
          HttpAnswer.text(rejection.status(), rejection.message()));
    }
    CompletableFuture<HttpAnswer> answer =
        isPreflight(call)
            ? CompletableFuture.completedFuture(HttpAnswer.empty(200))
            : pages.answer(call);
    List<Map.Entry<String, String>> cors = guard.corsHeaders(call.header("origin"));
    return cors.isEmpty() ? answer : answer.thenApply(plain -> plain.with(cors));
  }

  @Override
  public @Nullable HandlerFactory handlerFactory(HttpCall call) {
    HandlerFactory found = runs(call) ? pages.handlerFactory(call) : null;
    List<Map.Entry<String, String>> cors = guard.corsHeaders(call.header("origin"));
    return found == null || cors.isEmpty()
        ? found
        : reply -> found.open(new CorsReply(reply, cors));
  }

  @Override
  public @Nullable HandlerFactory socketHandlerFactory(HttpCall call) {
    return runs(call) ? pages.socketHandlerFactory(call) : null;
  }

  private boolean runs(HttpCall call) {
    return rejection(call) == null && !isPreflight(call);
  }

  private BrowserGuard.@Nullable Rejection rejection(HttpCall call) {
    return guard.rejection(
        new BrowserGuard.Request(call.headers()::get, call.client().secure(), local));
  }

  private static boolean isPreflight(HttpCall call) {
    return call.method().equals("OPTIONS") && !call.header("origin").isEmpty();
  }
}
