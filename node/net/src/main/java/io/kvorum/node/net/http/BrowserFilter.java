package io.kvorum.node.net.http;

import com.sun.net.httpserver.Filter;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsExchange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// Applies a [BrowserGuard] to the JDK's HTTP server.
public final class BrowserFilter extends Filter {
  private final BrowserGuard guard;

  public BrowserFilter(BrowserGuard guard) {
    this.guard = guard;
  }

  @Override
  public void doFilter(HttpExchange exchange, Chain chain) throws IOException {
    Headers headers = exchange.getRequestHeaders();
    BrowserGuard.Rejection rejection =
        guard.rejection(
            new BrowserGuard.Request(
                headers::getFirst, exchange instanceof HttpsExchange, exchange.getLocalAddress()));
    if (rejection != null) {
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      answer(exchange, rejection.status(), rejection.message());
      return;
    }
    String origin = Objects.requireNonNullElse(headers.getFirst("origin"), "");
    guard
        .corsHeaders(origin)
        .forEach(each -> exchange.getResponseHeaders().set(each.getKey(), each.getValue()));
    if (!origin.isEmpty() && exchange.getRequestMethod().equals("OPTIONS")) {
      answer(exchange, 200, "");
    } else {
      chain.doFilter(exchange);
    }
  }

  private static void answer(HttpExchange exchange, int status, String text) throws IOException {
    try (exchange) {
      byte[] body = text.getBytes(StandardCharsets.UTF_8);
      if (body.length == 0 || exchange.getRequestMethod().equals("HEAD")) {
        exchange.sendResponseHeaders(status, -1);
      } else {
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
      }
    }
  }

  @Override
  public String description() {
    return "rejects the requests of web pages";
  }
}
