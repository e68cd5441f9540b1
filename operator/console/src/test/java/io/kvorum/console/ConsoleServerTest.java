package io.kvorum.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The rules at the console's door. Those that need a store are in `web/test/access.test.js`.
final class ConsoleServerTest {
  private static final Duration IDLE = Duration.ofMinutes(30);
  private static final String OWN = "X-Kvorum-Console: active";
  private static final String SAME = "Sec-Fetch-Site: same-origin";

  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
  private final InstantSource clock = () -> Objects.requireNonNull(now.get());
  private final Semaphore entered = new Semaphore(0);
  private final Semaphore released = new Semaphore(0);
  private final ConsoleServer server;

  ConsoleServerTest() throws IOException {
    server = start();
  }

  private ConsoleServer start() throws IOException {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    Fleet fleet =
        _ -> {
          entered.release();
          released.acquireUninterruptibly();
          throw new Rejection(Rejection.Kind.UNREACHABLE, "");
        };
    return new ConsoleServer(
        new ConsoleConfig(
            address, List.of("store.example.org"), null, false, false, Pattern.compile("^"), IDLE),
        fleet,
        _ -> {},
        clock);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void otherPages_cannotCall() throws IOException {
    String cookie = logIn(server);
    assertThat(call("session", OWN, SAME, cookie)).startsWith("HTTP/1.1 200");
    assertThat(call("session", OWN, "Origin: http://localhost", cookie)).startsWith("HTTP/1.1 200");
    assertThat(
            List.of(
                call("session", SAME, cookie),
                call("session", OWN, cookie),
                call(
                    "session",
                    OWN,
                    "Sec-Fetch-Site: same-site",
                    "Origin: http://localhost",
                    cookie),
                call("session", OWN, "Origin: http://localhost:81", cookie),
                send(server, "GET /api/session", "", "Host: localhost", OWN, SAME, cookie),
                send(
                    server,
                    "OPTIONS /api/session",
                    "",
                    "Host: localhost",
                    "Origin: http://evil.example")))
        .allSatisfy(answer ->
            assertThat(answer)
                .startsWith("HTTP/1.1 403")
                .doesNotContainIgnoringCase("Access-Control"));
  }

  @Test
  void otherHostNames_getNothing() throws IOException {
    for (String host :
        List.of("evil.example", "localhost.evil.example", "127.0.0.1.evil.example:80", "")) {
      assertThat(send(server, "GET /", "", "Host: " + host)).startsWith("HTTP/1.1 421");
    }
    for (String host : List.of("store.example.org", "127.0.0.1:8", "[::1]:8")) {
      assertThat(send(server, "GET /", "", "Host: " + host)).startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void page_hasAStrictPolicy_andOnlyItsOwnFiles() throws IOException {
    String page = send(server, "GET /", "", "Host: localhost");
    String nonce = find("'nonce-([\\w-]+)'", page);
    assertThat(page)
        .contains(
            "default-src 'none'; script-src 'self';",
            "frame-ancestors 'none'",
            "nosniff",
            "content=\"" + nonce)
        .doesNotContain("unsafe", "src=\"/", "href=\"/");
    assertThat(send(server, "GET /", "", "Host: localhost")).doesNotContain(nonce);
    assertThat(send(server, "GET " + find("src=\"\\.(.+?)\"", page), "", "Host: localhost"))
        .startsWith("HTTP/1.1 200")
        .hasSizeLessThan(120_000);
    assertThat(send(server, "GET /assets/../../Rejection.class", "", "Host: localhost"))
        .startsWith("HTTP/1.1 404");
  }

  @Test
  void cookie_isPrivate_andOfThisConsoleAlone() throws IOException {
    assertThat(send(server, "POST /api/login", token(server), "Host: localhost", OWN, SAME))
        .containsPattern("kvorum-\\S+; HttpOnly; SameSite=Strict\r");
    assertThat(
            send(
                server,
                "POST /api/login",
                token(server),
                "Host: localhost",
                OWN,
                "Origin: https://localhost"))
        .containsPattern("__Host-kvorum-\\S+; HttpOnly; SameSite=Strict; Secure; Path=/\r");
    try (ConsoleServer other = start()) {
      assertThat(URI.create(other.link()).getPath())
          .hasSize(18)
          .isNotEqualTo(URI.create(server.link()).getPath());
      assertThat(find("(kvorum-.*)=", logIn(other)))
          .isNotEqualTo(find("(kvorum-.*)=", logIn(server)));
      for (String body : List.of(token(other), "{}", "{\"user\": \"root\"}")) {
        assertThat(send(server, "POST /api/login", body, "Host: localhost", OWN, SAME))
            .contains("SESSION_ENDED")
            .doesNotContainIgnoringCase("Set-Cookie");
      }
    }
  }

  @Test
  void session_endsWhenIdle_andAtLogout() throws IOException {
    String used = logIn(server);
    String refreshed = logIn(server);
    now.set(Instant.EPOCH.plus(IDLE));
    assertThat(call("session", OWN, SAME, used)).startsWith("HTTP/1.1 200");
    assertThat(call("session", "X-Kvorum-Console: idle", SAME, refreshed))
        .startsWith("HTTP/1.1 200");
    now.set(Instant.EPOCH.plus(IDLE).plusSeconds(1));
    assertThat(call("session", OWN, SAME, refreshed)).contains("SESSION_ENDED");
    assertThat(call("logout", OWN, SAME, used)).startsWith("HTTP/1.1 200");
    assertThat(call("session", OWN, SAME, used)).contains("SESSION_ENDED");
  }

  @Test
  void session_hasFourCallsInFlight() throws Exception {
    String cookie = logIn(server);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, 6)
          .forEach(_ -> {
            var _ = threads.submit(() -> call("store", OWN, SAME, cookie));
          });
      entered.acquire(4);
      assertThat(call("session", OWN, SAME, logIn(server))).startsWith("HTTP/1.1 200");
      int beyond = entered.availablePermits();
      released.release(6);
      assertThat(beyond).isZero();
    }
  }

  @Test
  void guessing_isLimitedByUserAndByAddress() {
    var sessions = new ConsoleSessions(clock, IDLE);
    IntStream.range(0, ConsoleSessions.MAX_FAILURES)
        .forEach(i -> sessions.attempt("root", "10.0.0." + i));
    assertThatThrownBy(() -> sessions.attempt("root", "10.0.1.1")).isInstanceOf(Rejection.class);
    assertThatThrownBy(
            () -> IntStream.range(0, 30).forEach(i -> sessions.attempt("user" + i, "10.0.2.1")))
        .isInstanceOf(Rejection.class);
    now.set(Instant.EPOCH.plus(ConsoleSessions.LOCKOUT).plusSeconds(1));
    sessions.attempt("root", "10.0.2.1");
  }

  private static String token(ConsoleServer at) {
    return "{\"token\": \"%s\"}".formatted(find("token=(.*)", at.link()));
  }

  private static String logIn(ConsoleServer at) throws IOException {
    return "Cookie: "
        + find(
            "(kvorum-\\S+);", send(at, "POST /api/login", token(at), "Host: localhost", OWN, SAME));
  }

  private String call(String name, String... headers) throws IOException {
    return send(server, "POST /api/" + name, "{}", "Host: localhost", String.join("\r\n", headers));
  }

  private static String send(ConsoleServer to, String request, String body, String... headers)
      throws IOException {
    try (var socket =
        new Socket(InetAddress.getLoopbackAddress(), URI.create(to.link()).getPort())) {
      String head =
          "%s HTTP/1.1\r\nConnection: close\r\nContent-Length: %d\r\n"
              .formatted(
                  request.replace(" /", " " + URI.create(to.link()).getPath()), body.length());
      socket
          .getOutputStream()
          .write(
              (head + String.join("\r\n", headers) + "\r\n\r\n" + body)
                  .getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static String find(String regex, String text) {
    MatchResult found = Pattern.compile(regex).matcher(text).results().findFirst().orElseThrow();
    return found.group(1);
  }
}
