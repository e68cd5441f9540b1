package io.kvorum.testkit.s3;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// An S3 server like [S3Server], for the local Kubernetes. It accepts any keys, and starts s3proxy
/// only when a call arrives, because most runs never make one.
///
/// It serves only the user who runs it, and no browser. Everybody can connect to s3proxy's own
/// port, so s3proxy demands a secret path, which only this class and its settings know.
public final class OnDemandS3Server implements AutoCloseable {

  private static final long POLL_MILLIS = 100;

  private static final S3Rejection DENIED =
      new S3Rejection(
          403,
          "AccessDenied",
          "This server answers only the user who has started it, only at its IP address, and no browser.");

  /// Starts a process. Its owner also ends it.
  @FunctionalInterface
  public interface Starter {
    Process start(List<String> command) throws IOException;
  }

  private final S3Backend backend;
  private final S3Filter filter;
  private final List<String> command;
  private final Starter starter;
  private final HttpServer server;
  private @Nullable Process s3proxy;

  /// Listens at `address`. s3proxy will take the port after it.
  ///
  /// @param buckets the directory that has a directory for each bucket
  /// @param settings the file to which s3proxy's settings are written, in a private directory
  public OnDemandS3Server(InetSocketAddress address, Path buckets, Path settings, Starter starter)
      throws IOException {
    this.backend =
        new S3Backend(
            new InetSocketAddress(address.getAddress(), address.getPort() + 1),
            S3Server.Storage.FILES,
            "/private-" + UUID.randomUUID());
    this.filter = new S3Filter(backend, buckets);
    this.command = backend.command(buckets, settings, /* checksKeys= */ false);
    this.starter = starter;
    S3Server.answerWithoutDelay();
    this.server = HttpServer.create(address, 0);
    server.createContext("/", this::handle);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.start();
  }

  private void handle(HttpExchange exchange) throws IOException {
    if (isOfBrowser(exchange)
        || !SocketOwners.isOfThisUser(exchange.getRemoteAddress(), exchange.getLocalAddress())) {
      deny(exchange);
      return;
    }
    try {
      maybeStart();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("stopped waiting for s3proxy");
    }
    filter.handle(exchange);
  }

  /// A page whose name was made to resolve to this address sends that name, and no `Origin`.
  private static boolean isOfBrowser(HttpExchange exchange) {
    Headers headers = exchange.getRequestHeaders();
    InetSocketAddress self = exchange.getLocalAddress();
    String host = self.getAddress().getHostAddress() + ":" + self.getPort();
    return headers.containsKey("Origin")
        || headers.containsKey("Sec-Fetch-Site")
        || !host.equals(headers.getFirst("Host"));
  }

  private static void deny(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = DENIED.xml().getBytes(StandardCharsets.UTF_8);
      boolean empty = exchange.getRequestMethod().equals("HEAD");
      exchange.getResponseHeaders().add("Content-Type", "application/xml");
      exchange.sendResponseHeaders(DENIED.status(), empty ? -1 : body.length);
      if (!empty) {
        exchange.getResponseBody().write(body);
      }
    }
  }

  private synchronized void maybeStart() throws IOException, InterruptedException {
    if (s3proxy != null && s3proxy.isAlive()) {
      return;
    }
    Process started = starter.start(command);
    s3proxy = started;
    long end = System.nanoTime() + S3Backend.BOUND.toNanos();
    while (!backend.listens()) {
      if (started.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS) || System.nanoTime() > end) {
        throw new IOException("s3proxy did not start");
      }
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
