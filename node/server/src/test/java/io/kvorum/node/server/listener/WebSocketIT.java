package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// How a WebSocket ends, and who gets none.
@Tag("store")
final class WebSocketIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  private static ListenersFixture listeners;

  @BeforeAll
  static void open() {
    listeners = new ListenersFixture("http", "--cors=http://a.example");
  }

  @AfterAll
  static void close() {
    listeners.close();
  }

  @Test
  void callWithOneAnswer_endsWithIt() throws Exception {
    assertThat(end("{\"key\":\"YQ==\"}")).isEqualTo(WebSocket.NORMAL_CLOSURE);
  }

  /// Browsers let every page open one.
  @Test
  void pagesFromElsewhere_getNone() {
    assertThat(status("http://a.example")).isEqualTo("101");
    assertThat(status("http://evil.example")).isEqualTo("403");
  }

  /// The code of the server's farewell to who sends this.
  private static int end(String message) throws Exception {
    var end = new CompletableFuture<Integer>();
    try (HttpClient http = HttpClient.newHttpClient()) {
      WebSocket socket =
          http.newWebSocketBuilder()
              .buildAsync(
                  URI.create(listeners.url("ws") + "/v3/kv/range"),
                  new WebSocket.Listener() {
                    @Override
                    public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
                      end.complete(code);
                      return CompletableFuture.completedStage(null);
                    }

                    @Override
                    public void onError(WebSocket from, Throwable error) {
                      end.completeExceptionally(error);
                    }
                  })
              .join();
      var _ = socket.sendText(message, true);
      return end.get(BOUND.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private static String status(String origin) {
    Program.Launch upgrade =
        Program.command("curl", "-sNv", "--http1.1", "-o", "/dev/null")
            .with("-H", "Connection: Upgrade", "-H", "Upgrade: websocket")
            .with(
                "-H",
                "Sec-WebSocket-Version: 13",
                "-H",
                "Sec-WebSocket-Key: YWJjZGVmZ2hpamtsbW5vcA==")
            .with("-H", "Origin: " + origin, listeners.url("http") + "/v3/watch");
    try (Program curl = upgrade.start()) {
      curl.awaitLine("a status", line -> line.matches("< HTTP/1.1 [0-9]{3}.*"), BOUND);
      return curl.errors().split("< HTTP/1.1 ", 2)[1].substring(0, 3);
    }
  }
}
