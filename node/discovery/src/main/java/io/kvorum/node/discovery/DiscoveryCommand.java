package io.kvorum.node.discovery;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.node.cli.command.Invocation;
import io.kvorum.node.cli.command.Subcommand;
import io.kvorum.node.cli.flags.FlagSpec;
import io.kvorum.node.cli.flags.FlagValues;
import io.kvorum.node.cli.terminal.ConsoleOutput;
import io.kvorum.node.client.ClientEndpoint;
import io.kvorum.node.client.cluster.ClientConfig;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.http.BrowserFilter;
import io.kvorum.node.net.http.BrowserGuard;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.ServerNames;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;

/// `discovery`: the HTTP server of the discovery service.
public final class DiscoveryCommand {

  private static final int MAX_BODY_BYTES = 16 << 10;

  /// The limit of concurrent requests. Most of them are long polls.
  private static final int MAX_REQUESTS = 4_096;

  private static final int BACKLOG = 512;
  private static final Duration MIN_LIFETIME = Duration.ofMinutes(1);

  /// The JDK's HTTP server reads these limits from system properties.
  private static final Map<String, String> BOUNDS =
      Map.of(
          "jdk.httpserver.maxConnections", "8192",
          "sun.net.httpserver.maxReqTime", "30",
          "sun.net.httpserver.maxReqHeaders", "100",
          "sun.net.httpserver.nodelay", "true");

  public static final Subcommand DISCOVERY =
      Subcommand.of(
              "discovery",
              "run a discovery service for bootstrapping new clusters",
              DiscoveryCommand::run,
              FlagSpec.text("listen-addr", "127.0.0.1:8087", "host:port to listen on"),
              FlagSpec.text("base-url", "", "base of token URLs (default: the request's Host)"),
              FlagSpec.text("cert-file", "", "serve HTTPS with this certificate (PEM)"),
              FlagSpec.text("key-file", "", "private key of --cert-file (PEM)"),
              FlagSpec.list("cors", "", "origins whose web pages may send requests; * for all"),
              FlagSpec.list(
                  "host-whitelist", "", "the only Host headers allowed without TLS; * for all"),
              FlagSpec.number("max-size", 15, "maximum cluster size"),
              FlagSpec.number(
                  "new-per-minute", 30, "maximum new tokens per client address and minute"),
              FlagSpec.duration("token-ttl", "168h", "how long a token is kept"),
              FlagSpec.toggle(
                  "behind-proxy", "use the last X-Forwarded-For entry as the client address"))
          .withDetails(
              """
              Replaces etcd's public discovery service. Tokens are stored in the cluster at
              --endpoints. GET /new?size=3 returns a URL; pass it to each member as --discovery.
              """);

  private final DiscoveryService service;
  private final String scheme;
  private final String base;
  private final boolean behindProxy;
  private final Semaphore room = new Semaphore(MAX_REQUESTS);

  private DiscoveryCommand(
      DiscoveryService service, String scheme, String base, boolean behindProxy) {
    this.service = service;
    this.scheme = scheme;
    this.base = base;
    this.behindProxy = behindProxy;
  }

  private static void run(Invocation invocation) throws ClientFailure, IOException {
    FlagValues flags = invocation.flags();
    BOUNDS.forEach((name, value) -> {
      if (System.getProperty(name) == null) {
        System.setProperty(name, value);
      }
    });
    Duration life = flags.duration("token-ttl");
    if (life.compareTo(MIN_LIFETIME) < 0) {
      throw ClientFailure.badArguments("--token-ttl must be at least 1m");
    }
    var limits =
        new DiscoveryService.Limits(
            flags.positive("max-size"), flags.positive("new-per-minute"), life);
    var changes = new DiscoveryWaiters();
    boolean secure = !flags.text("cert-file").isEmpty() || !flags.text("key-file").isEmpty();
    String scheme = secure ? "https" : "http";
    invocation.followOneCluster();
    var command =
        new DiscoveryCommand(
            new DiscoveryService(invocation.client(), changes, limits),
            scheme,
            flags.text("base-url").replaceAll("/+$", ""),
            flags.on("behind-proxy"));
    HttpServer server = server(flags, secure);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", command::handle).getFilters().add(new BrowserFilter(guard(flags)));
    server.start();
    ConsoleOutput output = invocation.console().output();
    output.line(
        "serving tokens at %s://%s:%d"
            .formatted(
                scheme,
                server.getAddress().getAddress().getHostAddress(),
                server.getAddress().getPort()));
    output.flush();
    changes.follow(invocation.client().sharing(), invocation.console().errors());
  }

  private static BrowserGuard guard(FlagValues flags) throws ClientFailure {
    String baseHost = flags.text("base-url").replaceAll("^[^/]*//|(:\\d+)?(/.*)?$", "");
    return new BrowserGuard(
        flags.list("cors"),
        flags.list("host-whitelist"),
        List.of(baseHost, ClientConfig.endpoint(flags.text("listen-addr")).host()));
  }

  private static HttpServer server(FlagValues flags, boolean secure) throws ClientFailure {
    ClientEndpoint where = ClientConfig.endpoint(flags.text("listen-addr"));
    if (where.isUnix()) {
      throw ClientFailure.badArguments(
          "--listen-addr=%s must be host:port".formatted(where.text()));
    }
    var address = new InetSocketAddress(where.host(), where.port());
    try {
      if (!secure) {
        return HttpServer.create(address, BACKLOG);
      }
      ServerNames.ignore();
      HttpsServer server = HttpsServer.create(address, BACKLOG);
      server.setHttpsConfigurator(
          new HttpsConfigurator(tls(flags.text("cert-file"), flags.text("key-file"))));
      return server;
    } catch (IOException e) {
      throw ClientFailure.error("cannot listen on " + where.text() + ": " + e.getMessage());
    }
  }

  private static SSLContext tls(String certificate, String key) throws ClientFailure {
    try {
      return Pem.serverContext(Path.of(certificate), Path.of(key));
    } catch (IOException | GeneralSecurityException e) {
      throw ClientFailure.badArguments(
          "cannot load --cert-file=%s and --key-file=%s: %s"
              .formatted(certificate, key, e.getMessage()));
    }
  }

  private void handle(HttpExchange exchange) throws IOException {
    if (!room.tryAcquire()) {
      send(exchange, DiscoveryResponse.message(503, "too many requests: try again"));
      return;
    }
    try {
      send(exchange, answer(exchange));
    } finally {
      room.release();
    }
  }

  private DiscoveryResponse answer(HttpExchange exchange) throws IOException {
    byte[] form = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
    if (form.length > MAX_BODY_BYTES) {
      return DiscoveryResponse.message(413, "the request is too large");
    }
    try {
      return service.answer(
          DiscoveryRequest.of(
              exchange.getRequestMethod(),
              exchange.getRequestURI(),
              new String(form, StandardCharsets.UTF_8),
              baseOf(exchange),
              clientOf(exchange)));
    } catch (IllegalArgumentException e) {
      return DiscoveryResponse.message(400, "Bad Request");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return DiscoveryResponse.message(503, "the service is shutting down");
    }
  }

  private String baseOf(HttpExchange exchange) {
    String host = exchange.getRequestHeaders().getFirst("Host");
    if (!base.isEmpty() || host == null) {
      return base.isEmpty() ? scheme + "://" + exchange.getLocalAddress() : base;
    }
    return scheme + "://" + host;
  }

  private String clientOf(HttpExchange exchange) {
    String forwarded = exchange.getRequestHeaders().getFirst("X-Forwarded-For");
    if (behindProxy && forwarded != null) {
      return forwarded.substring(forwarded.lastIndexOf(',') + 1).strip();
    }
    return exchange.getRemoteAddress().getAddress().getHostAddress();
  }

  private static void send(HttpExchange exchange, DiscoveryResponse answer) throws IOException {
    byte[] body = answer.body();
    exchange.getResponseHeaders().set("Content-Type", answer.type());
    if (answer.index() != 0) {
      exchange.getResponseHeaders().set("X-Etcd-Index", "" + answer.index());
    }
    boolean head = exchange.getRequestMethod().equals("HEAD");
    exchange.sendResponseHeaders(answer.status(), head || body.length == 0 ? -1 : body.length);
    if (!head && body.length > 0) {
      try (OutputStream out = exchange.getResponseBody()) {
        out.write(body);
      }
    }
    exchange.close();
  }
}
