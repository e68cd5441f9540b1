package io.kvorum.console;

import com.fasterxml.jackson.core.JacksonException;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.net.limits.CpuLimit;
import io.kvorum.node.net.tls.ServerNames;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The console's HTTP server: the page's files, and `POST api/NAME` for the calls of [ConsoleApi].
///
/// All URLs are relative, so it works under any path behind a proxy.
public final class ConsoleServer implements AutoCloseable {
  private static final int MAX_BODY_BYTES = 12 << 20;
  private static final int MAX_LOGIN_BYTES = 4_096;
  private static final Duration QUEUE_LIMIT = CpuLimit.OF_PROCESS.stretch(Duration.ofSeconds(10));
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d{1,3}){3}|\\[::1]");
  private static final Pattern FILE = Pattern.compile("/assets/[\\w.-]+\\.(js|css|svg|txt)");
  private static final Map<String, String> TYPES =
      Map.of(
          "js", "text/javascript", "css", "text/css", "svg", "image/svg+xml", "txt", "text/plain");

  private final ConsoleConfig config;
  private final ConsoleSessions sessions;
  private final ConsoleApi api;
  private final Consumer<String> log;
  private final HttpServer server;
  private final String token = ConsoleSessions.secret();

  /// Cookies ignore ports, so each console on a host has a name of its own.
  private final String cookie = "kvorum-" + ConsoleSessions.secret().substring(0, 8);

  /// The path below which it serves. A browser sends a cookie to every port of a host, so a secret
  /// path keeps it from other programs on this machine.
  private final String base;

  /// Starts to serve.
  ///
  /// @param log takes the audit records, each a line of JSON
  public ConsoleServer(ConsoleConfig config, Fleet fleet, Consumer<String> log, InstantSource clock)
      throws IOException {
    this.config = config;
    this.log = log;
    base = config.storeLogin() ? "" : "/" + ConsoleSessions.secret().substring(0, 16);
    sessions = new ConsoleSessions(clock, config.idle());
    api = new ConsoleApi(config, fleet);
    System.setProperty("jdk.httpserver.maxConnections", "512");
    System.setProperty("sun.net.httpserver.maxReqTime", "60");
    System.setProperty("sun.net.httpserver.nodelay", "true");
    if (config.tls() == null) {
      server = HttpServer.create(config.address(), 0);
    } else {
      ServerNames.ignore();
      HttpsServer secure = HttpsServer.create(config.address(), 0);
      secure.setHttpsConfigurator(new HttpsConfigurator(config.tls()));
      server = secure;
    }
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::serve);
    server.start();
  }

  /// The link to open. Unless users log in themselves, whoever has it is logged in.
  public String link() {
    InetAddress address = config.address().getAddress();
    String host =
        !config.hosts().isEmpty()
            ? config.hosts().getFirst()
            : address.isLoopbackAddress() && address.getAddress().length == 4
                ? address.getHostAddress()
                : "localhost";
    return "%s://%s:%d%s/%s"
        .formatted(
            config.tls() == null ? "http" : "https",
            host,
            server.getAddress().getPort(),
            base,
            config.storeLogin() ? "" : "#token=" + token);
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String nonce = ConsoleSessions.secret();
      Headers headers = exchange.getResponseHeaders();
      headers.set(
          "Content-Security-Policy",
          ("default-src 'none'; script-src 'self'; style-src 'self' 'nonce-%s'; img-src 'self' data:; connect-src 'self';"
                  + " font-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'")
              .formatted(nonce));
      headers.set("X-Content-Type-Options", "nosniff");
      headers.set("Referrer-Policy", "same-origin");
      headers.set("Cross-Origin-Resource-Policy", "same-origin");
      headers.set("Cache-Control", "no-store");
      String path = exchange.getRequestURI().getRawPath();
      String host = header(exchange, "Host").replaceFirst(":\\d+$", "").toLowerCase(Locale.ROOT);
      if (!LOOPBACK.matcher(host).matches() && !config.hosts().contains(host)) {
        send(
            exchange,
            421,
            "text/plain",
            "The console does not know this host name. Start it with --host NAME.\n");
      } else if (path.startsWith(base + "/api/")) {
        serveCall(exchange, path.substring((base + "/api/").length()));
      } else {
        serveFile(exchange, path.startsWith(base) ? path.substring(base.length()) : "", nonce);
      }
    }
  }

  private static void serveFile(HttpExchange exchange, String path, String nonce)
      throws IOException {
    boolean isPage = path.equals("/");
    try (InputStream file =
        isPage || FILE.matcher(path).matches()
            ? ConsoleServer.class.getResourceAsStream("page" + (isPage ? "/index.html" : path))
            : null) {
      if (file == null) {
        send(
            exchange,
            404,
            "text/plain",
            "There is no such page. Open the link that the console has printed.\n");
        return;
      }
      String text = new String(file.readAllBytes(), StandardCharsets.UTF_8);
      if (isPage) {
        send(exchange, 200, "text/html", text.replace("NONCE", nonce));
      } else {
        // The name has a hash of the content.
        exchange.getResponseHeaders().set("Cache-Control", "max-age=31536000, immutable");
        send(
            exchange, 200, TYPES.getOrDefault(path.substring(path.lastIndexOf('.') + 1), ""), text);
      }
    }
  }

  private void serveCall(HttpExchange exchange, String name) throws IOException {
    int status = 200;
    Object answer;
    try {
      answer = call(exchange, name);
    } catch (ClientFailure | Rejection e) {
      Rejection rejection =
          e instanceof ClientFailure failure ? Rejection.of(failure) : (Rejection) e;
      status = rejection.kind.status;
      answer = Map.of("error", rejection.kind, "details", String.valueOf(rejection.getMessage()));
    }
    send(exchange, status, "application/json", ConsoleCall.JSON.writeValueAsString(answer));
  }

  private Object call(HttpExchange exchange, String name) throws IOException, ClientFailure {
    requireOwnPage(exchange);
    Optional<ConsoleSessions.Session> found =
        sessions.find(sessionId(exchange), header(exchange, "X-Kvorum-Console").equals("active"));
    if (name.equals("login")) {
      return logIn(exchange, found);
    }
    ConsoleSessions.Session session =
        found.orElseThrow(() ->
            new Rejection(
                config.storeLogin() ? Rejection.Kind.LOGIN_NEEDED : Rejection.Kind.SESSION_ENDED,
                ""));
    if (name.equals("logout")) {
      sessions.end(session);
      return Map.of();
    }
    try {
      if (!session.calls.tryAcquire(QUEUE_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new Rejection(Rejection.Kind.BUSY, "");
      }
    } catch (InterruptedException _) {
      throw ClientFailure.interrupted();
    }
    try {
      return api.answer(name, read(exchange, session, MAX_BODY_BYTES));
    } finally {
      session.calls.release();
    }
  }

  /// No form can send the header, and no script of another origin may.
  private static void requireOwnPage(HttpExchange exchange) {
    String site = header(exchange, "Sec-Fetch-Site");
    boolean own =
        site.isEmpty()
            ? header(exchange, "Origin")
                .replaceFirst("^https?://", "")
                .equals(header(exchange, "Host"))
            : site.equals("same-origin");
    if (!own
        || !exchange.getRequestMethod().equals("POST")
        || header(exchange, "X-Kvorum-Console").isEmpty()) {
      throw new Rejection(Rejection.Kind.FOREIGN, "only the console's own page may call it");
    }
  }

  /// Takes the link's token or a user's password. Each login gets a new session.
  private Object logIn(HttpExchange exchange, Optional<ConsoleSessions.Session> old)
      throws IOException, ClientFailure {
    var session = new ConsoleSessions.Session();
    ConsoleCall call = read(exchange, session, MAX_LOGIN_BYTES);
    String user = call.text("user");
    boolean isAdmitted =
        config.storeLogin()
            ? !user.isEmpty()
            : user.isEmpty()
                ? MessageDigest.isEqual(
                    call.text("token").getBytes(StandardCharsets.UTF_8),
                    token.getBytes(StandardCharsets.UTF_8))
                : old.isPresent();
    if (!isAdmitted) {
      throw new Rejection(
          config.storeLogin() ? Rejection.Kind.LOGIN_NEEDED : Rejection.Kind.SESSION_ENDED, "");
    }
    old.ifPresent(before -> session.logins.putAll(before.logins));
    if (!user.isEmpty()) {
      sessions.attempt(user, call.address());
      try {
        session.logins.put(call.cluster(), api.logIn(call));
      } catch (ClientFailure e) {
        call.audit("failedLogin", user, Map.of());
        if (Rejection.of(e).kind == Rejection.Kind.UNREACHABLE) {
          sessions.forgive(user, call.address());
        }
        throw e;
      }
      sessions.forgive(user, call.address());
    }
    call.audit("login", user, Map.of());
    old.ifPresent(sessions::end);
    sessions.begin(session);
    exchange
        .getResponseHeaders()
        .set(
            "Set-Cookie",
            "%s=%s; HttpOnly; SameSite=Strict%s"
                .formatted(
                    cookieName(exchange),
                    session.id,
                    isSecure(exchange) ? "; Secure; Path=/" : ""));
    return Map.of();
  }

  private ConsoleCall read(HttpExchange exchange, ConsoleSessions.Session session, int maxBytes)
      throws IOException {
    byte[] body = exchange.getRequestBody().readNBytes(maxBytes + 1);
    if (body.length > maxBytes) {
      throw new Rejection(Rejection.Kind.TOO_LARGE, "");
    }
    try {
      return new ConsoleCall(
          ConsoleCall.JSON.readTree(body),
          session,
          address(exchange),
          header(exchange, "User-Agent"),
          log);
    } catch (JacksonException _) {
      throw new Rejection(Rejection.Kind.BAD_REQUEST, "the body is not JSON");
    }
  }

  /// A proxy adds the address that it has seen. A client that lies escapes only the limit for
  /// addresses, and its own is logged too.
  private String address(HttpExchange exchange) {
    String peer = exchange.getRemoteAddress().getAddress().getHostAddress();
    String forwarded = header(exchange, "X-Forwarded-For").replaceFirst(".*, *", "");
    return config.hosts().isEmpty() || !forwarded.matches("[\\w.:]{1,45}")
        ? peer
        : forwarded + " via " + peer;
  }

  private String sessionId(HttpExchange exchange) {
    String start = cookieName(exchange) + "=";
    return Stream.of(header(exchange, "Cookie").split("; *", -1))
        .filter(each -> each.startsWith(start))
        .map(each -> each.substring(start.length()))
        .findFirst()
        .orElse("");
  }

  private String cookieName(HttpExchange exchange) {
    return (isSecure(exchange) ? "__Host-" : "") + cookie;
  }

  /// A proxy may end TLS for the console.
  private static boolean isSecure(HttpExchange exchange) {
    return exchange instanceof HttpsExchange || header(exchange, "Origin").startsWith("https:");
  }

  private static String header(HttpExchange exchange, String name) {
    return Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst(name), "");
  }

  private static void send(HttpExchange exchange, int status, String type, String text)
      throws IOException {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    exchange.getResponseHeaders().set("Content-Type", type + "; charset=utf-8");
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
