package io.kvorum.node.server.listener;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.transport.port.Listener;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Where a member listens: several URLs on one port, unix sockets, and places that are taken.
@Tag("store")
final class ListenersIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir Path directory;

  @Test
  void clientThatConnectsWhileTheMemberStarts_isServed() throws IOException {
    try (var client = new Socket();
        ListenersFixture _ =
            new ListenersFixture("http") {
              @Override
              void prepare(String address) throws IOException {
                var port = new InetSocketAddress(address, PORT);
                early.listen(new Listener("clients", port, true, false));
                client.connect(port);
                client.getOutputStream().write("GET /version HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
              }
            }) {
      client.setSoTimeout(Math.toIntExact(BOUND.toMillis()));
      assertThat(new String(client.getInputStream().readAllBytes(), US_ASCII))
          .contains("etcdserver");
    }
  }

  @Test
  void plaintextAndTls_shareAPort_andUrlsGivenTwiceCountOnce() throws Exception {
    var certificates = new Certificates(directory);
    String port = "@address:" + ListenersFixture.PORT;
    try (var listeners =
        new ListenersFixture(
            "http",
            "--listen-client-urls=http://" + port + ",https://" + port + ",http://" + port,
            "--listen-metrics-urls=http://@address:2381,http://@address:2381",
            "--host-whitelist=other.example",
            "--cert-file=" + certificates.file("server.crt"),
            "--key-file=" + certificates.file("server.key")) {
          @Override
          void prepare(String address) throws Exception {
            certificates.issue("server", "IP:" + address + ",DNS:localhost");
          }
        }) {
      String authority = certificates.file("ca.crt");
      assertThat(etcdctl("--endpoints=" + listeners.url("http"))).isEqualTo("OK\n");
      assertThat(etcdctl("--endpoints=" + listeners.url("https"), "--cacert=" + authority))
          .isEqualTo("OK\n");
      for (String version : List.of("--http1.1", "--http2")) {
        assertThat(curl(listeners.url("https"), "--cacert", authority, version)).endsWith("200");
      }
      assertThat(curl(listeners.url("http"), "-H", "Host: other.example")).endsWith("200");
      assertThat(curl(listeners.url("http"))).as("a Host that is not allowed").endsWith("421");
    }
  }

  @Test
  void unixSockets_serveClientsAndMetrics_andGoWithTheMember() throws Exception {
    Path clients = directory.resolve("clients.sock");
    Path metrics = directory.resolve("metrics.sock");
    leaveSocket(clients);
    try (var listeners =
        new ListenersFixture(
            "http",
            "--listen-client-urls=unix://" + clients + ",http://@address:" + ListenersFixture.PORT,
            "--listen-metrics-urls=unix://" + metrics)) {
      assertThat(etcdctl("--endpoints=unix://" + clients)).isEqualTo("OK\n");
      assertThat(curl("http://any", "--unix-socket", clients.toString())).endsWith("200");
      assertThat(curl("http://any", "--unix-socket", metrics.toString())).endsWith("200");
      assertThat(curl(listeners.url("http"))).endsWith("200");
      assertThatThrownBy(
              () -> new ListenersFixture("http", "--listen-client-urls=unix://" + clients).close())
          .isInstanceOf(StartFailure.class)
          .hasMessageContaining("cannot listen on unix://" + clients + ": Address already in use");
      assertThat(etcdctl("--endpoints=unix://" + clients)).isEqualTo("OK\n");
    }
    assertThat(clients).doesNotExist();
    Files.writeString(clients, "a file of somebody");
    assertThatThrownBy(() -> new ListenersFixture("http", "--listen-client-urls=unix://" + clients))
        .isInstanceOf(StartFailure.class)
        .hasMessageContaining("is not a socket");
    assertThat(clients).hasContent("a file of somebody");
  }

  /// What a process leaves that is killed.
  private static void leaveSocket(Path file) throws IOException {
    try (var socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(file));
    }
    assertThat(file).exists();
  }

  @Test
  void everyPortThatIsTaken_isToldBeforeAnythingElse() throws IOException {
    String address = Loopback.next(ListenersFixture.PORT);
    try (var taken = new ServerSocket(0, 1, InetAddress.ofLiteral(address))) {
      String url = "http://" + address + ":" + taken.getLocalPort();
      for (String flag :
          List.of(
              "--listen-client-urls",
              "--listen-client-http-urls",
              "--listen-metrics-urls",
              "--listen-peer-urls")) {
        assertThatThrownBy(() -> new ListenersFixture("http", flag + "=" + url))
            .as(flag)
            .isInstanceOfSatisfying(
                StartFailure.class,
                failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.CANNOT_LISTEN))
            .hasMessageContaining("cannot listen on " + url);
      }
    }
  }

  private static String etcdctl(String... flags) {
    return Program.command("etcdctl", "put", "a", "b")
        .with(flags)
        .withLongTimeouts()
        .run(BOUND)
        .output();
  }

  /// The health page behind a URL, and its status.
  private static String curl(String url, String... arguments) {
    var command = new ArrayList<>(List.of("curl", "-s", "-w", "%{http_code}", url + "/health"));
    command.addAll(List.of(arguments));
    return Program.command(command).run(BOUND).output();
  }
}
