package io.kvorum.operator.kubernetes;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.http.WebSocket;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientImpl;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Watches run over WebSockets, and one that resumes gets its backlog right after the handshake.
final class WebSocketTest {
  /// From RFC 6455, section 1.3.
  private static final String GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

  /// A length of 16 bits follows.
  private static final byte[] TEXT_FRAME = {(byte) 0x81, 126};

  private static final int MESSAGES = 2;
  private static final int MESSAGE_BYTES = 60 << 10;

  /// The JDK's client can lose such a backlog, in a race that a test cannot force.
  @Test
  void client_isOkHttp() {
    try (KubernetesClient client = KubernetesClients.of(Config.empty())) {
      assertThat(client.getHttpClient()).isInstanceOf(OkHttpClientImpl.class);
    }
  }

  @Test
  void messagesInOneWriteWithTheHandshake_allArrive() throws Exception {
    var inbox = new Inbox(new LinkedBlockingQueue<>());
    try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        KubernetesClient client = KubernetesClients.of(Config.empty())) {
      var _ =
          client
              .getHttpClient()
              .newWebSocketBuilder()
              .uri(URI.create("http://127.0.0.1:" + server.getLocalPort()))
              .buildAsync(inbox);
      try (Socket socket = server.accept()) {
        answer(socket);
        for (int i = 0; i < MESSAGES; i++) {
          assertThat(inbox.numbers().poll(1, TimeUnit.MINUTES)).isEqualTo(i);
        }
      }
    }
  }

  private static void answer(Socket socket) throws Exception {
    String key = "";
    var request = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
    for (String line : request.lines().takeWhile(each -> !each.isEmpty()).toList()) {
      key = line.startsWith("Sec-WebSocket-Key") ? line.substring(line.indexOf(' ') + 1) : key;
    }
    byte[] accept = MessageDigest.getInstance("SHA-1").digest((key + GUID).getBytes(US_ASCII));
    var out = new ByteArrayOutputStream();
    out.write(
        "HTTP/1.1 101 OK\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: %s\r\n\r\n"
            .formatted(Base64.getEncoder().encodeToString(accept))
            .getBytes(US_ASCII));
    for (byte i = 0; i < MESSAGES; i++) {
      out.write(
          ByteBuffer.allocate(4 + MESSAGE_BYTES)
              .put(TEXT_FRAME)
              .putShort((short) MESSAGE_BYTES)
              .put(i)
              .array());
    }
    out.writeTo(socket.getOutputStream());
  }

  private record Inbox(BlockingQueue<Integer> numbers) implements WebSocket.Listener {
    @Override
    public void onMessage(WebSocket socket, String text) {
      numbers.add(text.codePointAt(0));
      socket.request();
    }
  }
}
