package io.kvorum.operator;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.kvorum.node.net.http.BrowserFilter;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;

/// Serves `/livez` (no restart is needed), `/readyz` (the operator has started) and `/metrics`.
public final class HealthServer implements AutoCloseable {

  private static final int BACKLOG = 16;

  private final HttpServer server;

  public HealthServer(OperatorOptions options, BooleanSupplier alive, BooleanSupplier ready)
      throws IOException {
    var address =
        options.healthHost().isEmpty()
            ? new InetSocketAddress(options.healthPort())
            : new InetSocketAddress(options.healthHost(), options.healthPort());
    try {
      server = HttpServer.create(address, BACKLOG);
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on port %d: %s; choose another --health-address"
              .formatted(options.healthPort(), e.getMessage()),
          e);
    }
    serve("/livez", exchange -> answer(exchange, alive));
    serve("/readyz", exchange -> answer(exchange, ready));
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.start();
  }

  public void serve(OperatorMetrics metrics) {
    serve(
        "/metrics",
        exchange -> {
          byte[] page = metrics.page();
          exchange.getResponseHeaders().set("Content-Type", OperatorMetrics.CONTENT_TYPE);
          exchange.sendResponseHeaders(200, page.length);
          try (var body = exchange.getResponseBody()) {
            body.write(page);
          }
        });
  }

  private void serve(String path, HttpHandler page) {
    server.createContext(path, page).getFilters().add(new BrowserFilter(BrowserGuard.DEFAULT));
  }

  public int port() {
    return server.getAddress().getPort();
  }

  private static void answer(HttpExchange exchange, BooleanSupplier condition) throws IOException {
    boolean good = condition.getAsBoolean();
    byte[] text = (good ? "ok\n" : "not ok\n").getBytes(StandardCharsets.US_ASCII);
    exchange.sendResponseHeaders(good ? 200 : 503, text.length);
    try (var body = exchange.getResponseBody()) {
      body.write(text);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
