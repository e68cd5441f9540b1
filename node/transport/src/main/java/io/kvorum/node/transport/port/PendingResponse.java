package io.kvorum.node.transport.port;

import io.kvorum.node.transport.http.HttpAnswer;
import io.kvorum.node.transport.http.HttpReply;
import io.kvorum.node.transport.limits.Permit;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends an HTTP response that is built on demand. If the pool has no room, it drops the response,
/// waits for memory and builds it again.
final class PendingResponse {
  private record Request(
      HttpReply reply, Supplier<CompletableFuture<HttpAnswer>> source, Permit room) {}

  /// Null once the client has left. Nothing counts its request then, so a slow page must not keep
  /// it.
  private @Nullable Request request;

  PendingResponse(HttpReply reply, Supplier<CompletableFuture<HttpAnswer>> source) {
    request = new Request(reply, source, reply.memory().permit());
  }

  void ask() {
    Request open = request;
    if (open != null) {
      var _ =
          open.source
              .get()
              .whenCompleteAsync(
                  (page, failure) -> send(failure == null ? page : HttpAnswer.failed()),
                  open.reply.loop());
    }
  }

  private void send(HttpAnswer page) {
    Request open = request;
    if (open == null) {
      return;
    }
    if (open.room.isUnused() || open.room.tryAcquire(page.body().size())) {
      try (open.room) {
        open.reply.answer(page);
      }
    } else {
      open.room.await(page.body().size(), this::ask, null);
    }
  }

  void cancel() {
    if (request != null) {
      request.room.close();
      request = null;
    }
  }
}
