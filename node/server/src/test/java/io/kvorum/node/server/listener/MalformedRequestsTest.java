package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/// Connections that send what no good client sends, byte by byte.
final class MalformedRequestsTest {

  private static final int READ_MILLIS = 120_000;

  private static ListenersFixture listeners;

  @BeforeAll
  static void open() {
    listeners = new ListenersFixture("http");
  }

  @AfterAll
  static void close() {
    listeners.close();
  }

  @Test
  void pipelinedRequests_areAnsweredInOrder() throws IOException {
    assertThat(
            exchange(get("/livez", "keep-alive") + get("/nothing", "") + get("/health", "close")))
        .containsSubsequence("200 OK", "ok\n", "404 Not Found", "200 OK", "\"health\":\"true\"");
  }

  /// Netty fails a connection when it has decoded more than 128 requests without a response.
  @Test
  void longPipeline_isAnswered() throws IOException {
    String responses = exchange(get("/livez", "keep-alive").repeat(299) + get("/livez", "close"));

    assertThat(responses.lines().filter("HTTP/1.1 200 OK"::equals)).hasSize(300);
  }

  /// Many times: where the chunks are cut is the network's choice.
  @Test
  void requestInChunks_isAnswered() throws IOException {
    for (int i = 0; i < 300; i++) {
      try (Socket socket = connect()) {
        sendInChunks(socket, get("/livez", "close"));
        assertThat(readAll(socket)).startsWith("HTTP/1.1 200 OK");
      }
    }
  }

  @Test
  void callInChunks_isAnswered() throws IOException {
    String body = "{\"key\":\"YQ==\"}";
    for (int i = 0; i < 300; i++) {
      try (Socket socket = connect()) {
        sendInChunks(
            socket,
            "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(body.length(), body));
        assertThat(readAll(socket)).startsWith("HTTP/1.1 200 OK");
      }
    }
  }

  private static void sendInChunks(Socket socket, String request) throws IOException {
    for (byte b : request.getBytes(StandardCharsets.US_ASCII)) {
      socket.getOutputStream().write(b);
      socket.getOutputStream().flush();
    }
  }

  @Test
  void prefaceInChunks_isHttp2() throws IOException {
    try (Socket socket = connect()) {
      for (byte b : "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII)) {
        socket.getOutputStream().write(b);
        socket.getOutputStream().flush();
      }
      byte[] frame = socket.getInputStream().readNBytes(9);
      assertThat(frame[3]).as("a SETTINGS frame").isEqualTo((byte) 4);
    }
  }

  @Test
  void garbage_isRejected() throws IOException {
    assertThat(exchange("hello\r\n\r\n")).startsWith("HTTP/1.1 400 Bad Request");
    assertThat(exchange("PRI * HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.0 ");
    assertThat(exchange("\u0016\u0003\u0001\u0002\r\n\r\n")).as("TLS").isEmpty();
  }

  /// A proxy before the member may see the end of such a body elsewhere.
  @Test
  void bodyWithoutOneEnd_isRejected() throws IOException {
    for (String coding :
        List.of("xchunked", "identity, chunked", "chunked\r\nTransfer-Encoding: identity")) {
      assertThat(exchange("POST /health HTTP/1.1\r\nTransfer-Encoding: " + coding + "\r\n\r\n"))
          .as(coding)
          .startsWith("HTTP/1.1 501 ");
    }
    for (String length : List.of("1\r\nContent-Length: 2", "1, 1", "0x1", "+1", "")) {
      for (String version : List.of("1.0", "1.1")) {
        assertThat(
                exchange(
                    "POST /health HTTP/" + version + "\r\nContent-Length: " + length + "\r\n\r\n"))
            .as(length)
            .startsWith("HTTP/1.1 400 ");
      }
    }
  }

  /// A proxy before the member may take such a request for another host's.
  @Test
  void requestWithoutOneValidHost_isRejected() throws IOException {
    for (String hosts :
        List.of(
            "",
            "Host: a\r\nhost: b\r\n",
            "Host: a\r\nHost: a\r\n",
            "Host: a b\r\n",
            "Host: u@a\r\n",
            "Host: a/b\r\n")) {
      assertThat(exchange("GET /health HTTP/1.1\r\nConnection: close\r\n" + hosts + "\r\n"))
          .as(hosts)
          .startsWith("HTTP/1.1 400 ");
    }
    assertThat(exchange("GET /health HTTP/1.0\r\nHost: a\r\nHost: b\r\n\r\n")).contains(" 400 ");
    assertThat(exchange("GET /health HTTP/1.0\r\n\r\n")).contains(" 200 OK");
    assertThat(exchange("GET /health HTTP/1.1\r\nConnection: close\r\nHost:\r\n\r\n"))
        .contains(" 200 OK");
  }

  /// `nc` and `socat` shut down their output when their input ends.
  @Test
  void requestsBeforeAHalfClose_areAnswered() throws IOException {
    try (Socket socket = connect()) {
      String requests = get("/health", "keep-alive") + get("/livez", "keep-alive");
      socket.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
      socket.shutdownOutput();
      assertThat(readAll(socket)).contains("\"health\"").endsWith("ok\n");
    }
  }

  @Test
  void tooMuch_isRejected() throws IOException {
    String long9k = "x".repeat(9_000);
    assertThat(exchange("GET /" + long9k + " HTTP/1.1\r\nHost: a\r\n\r\n"))
        .startsWith("HTTP/1.1 414 ");
    assertThat(exchange("GET / HTTP/1.1\r\nA: " + long9k + "\r\nB: " + long9k + "\r\n\r\n"))
        .startsWith("HTTP/1.1 431 ");
    assertThat(
            exchange(
                "POST /health HTTP/1.1\r\nHost: a\r\nContent-Length: 9999999\r\nConnection: close\r\n\r\n"))
        .startsWith("HTTP/1.1 413 ");
  }

  @Test
  void closedAtOnce_harmsNobody() throws IOException {
    for (int i = 0; i < 200; i++) {
      connect().close();
    }
    assertThat(exchange("GET /livez HTTP/1.0\r\n\r\n")).endsWith("ok\n");
  }

  private static String get(String path, String connection) {
    return "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: " + connection + "\r\n\r\n";
  }

  private static String exchange(String request) throws IOException {
    try (Socket socket = connect()) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      return readAll(socket);
    }
  }

  private static Socket connect() throws IOException {
    var socket = new Socket();
    socket.connect(new InetSocketAddress(listeners.address, ListenersFixture.PORT), READ_MILLIS);
    socket.setSoTimeout(READ_MILLIS);
    socket.setTcpNoDelay(true);
    return socket;
  }

  /// Everything until the server closes.
  private static String readAll(Socket socket) throws IOException {
    InputStream in = socket.getInputStream();
    return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
  }
}
