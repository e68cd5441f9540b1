package io.kvorum.node.proxy.v2;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.kvorum.node.config.NodeConfigReader;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The v2 proxy before two members of another cluster, as after a restore.
final class V2ProxyTest {
  private static final int PORT = 2379;
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final List<HttpServer> members = new ArrayList<>();
  private final AtomicInteger received = new AtomicInteger();

  @TempDir private Path directory;

  @AfterEach
  void stop() {
    members.forEach(member -> member.stop(0));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a write that etcd has applied, POST, 201, 1",
    "a write that Kvorum has rejected, POST, 421, 2",
    "a read, GET, 200, 2"
  })
  void request_isRepeatedOnlyIfItHadNoEffect(String story, String method, int status, int times)
      throws Exception {
    List<URI> urls = List.of(member(status), member(status));
    var known = new V2MemberLookup.Urls("a", urls, urls);
    String own = "http://" + Loopback.next(PORT) + ":" + PORT;
    List<String> flags =
        List.of(
            "--proxy=on",
            "--data-dir=" + directory,
            "--listen-client-urls=" + own,
            "--advertise-client-urls=" + own);
    var run = (NodeConfigReader.Request.Run) NodeConfigReader.read(flags, Map.of(), () -> "");
    try (V2Proxy _ = V2Proxy.start(run.config(), urls, null, (_, _) -> Optional.of(known));
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(own + "/v2/keys/queue"))
              .method(method, HttpRequest.BodyPublishers.noBody())
              .build();
      Await.until(
          "the proxy knows the members and forwards",
          BOUND,
          () -> http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 502);
      HttpRequest ofPage =
          HttpRequest.newBuilder(request, (_, _) -> true).header("Origin", "null").build();
      assertThat(http.send(ofPage, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(403);
    }
    assertThat(received).as(story).hasValue(times);
  }

  private URI member(int status) throws IOException {
    InetAddress host = InetAddress.getLoopbackAddress();
    HttpServer server = HttpServer.create(new InetSocketAddress(host, 0), 0);
    server.createContext(
        "/",
        exchange -> {
          received.incrementAndGet();
          exchange.getResponseHeaders().add(V2MemberLookup.CLUSTER_ID, "b");
          exchange.sendResponseHeaders(status, -1);
          exchange.close();
        });
    server.start();
    members.add(server);
    return URI.create("http://" + host.getHostAddress() + ":" + server.getAddress().getPort());
  }
}
