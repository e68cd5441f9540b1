package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// How much of a list is in memory at a time. The tests answer each request themselves.
final class PagesTest {
  private static final Duration BOUND = Duration.ofMinutes(2);

  private final BlockingQueue<HttpExchange> requests = new LinkedBlockingQueue<>();
  private HttpServer server;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", requests::add);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void pageOfAnInformer_waitsForThatOfAnother_butNoOtherRequestDoes() throws Exception {
    try (KubernetesClient whole = client(BOUND);
        KubernetesClient client = InformerClient.of(whole);
        var first = informer(client, "first");
        var second = informer(client, "second")) {
      var _ = first.start();
      HttpExchange page = next();
      var _ = second.start();

      var read =
          CompletableFuture.supplyAsync(
              () -> client.configMaps().inNamespace("other").withName("a").get());

      HttpExchange other = next();
      assertThat(other.getRequestURI().getPath()).endsWith("/other/configmaps/a");
      answer(other, object("a", 1));
      assertThat(read).succeedsWithin(BOUND);
      assertThat(requests).isEmpty();
      answer(page, page(1, 1, "more"));
      assertThat(next().getRequestURI().getPath()).endsWith("/second/configmaps");
    }
  }

  @Test
  @Tag("slow")
  void pageWhoseBodyStalls_holdsUpOthersOnlyUntilItsTimeout() throws Exception {
    try (KubernetesClient whole = client(Duration.ofSeconds(5));
        KubernetesClient client = InformerClient.of(whole);
        var first = informer(client, "first");
        var second = informer(client, "second")) {
      var started = first.start().toCompletableFuture();
      HttpExchange page = next();
      page.sendResponseHeaders(200, 0);
      page.getResponseBody().write('{');
      page.getResponseBody().flush();

      var _ = second.start();

      assertThat(next().getRequestURI().getPath()).endsWith("/second/configmaps");
      assertThatThrownBy(started::join).hasStackTraceContaining("timeout");
    }
  }

  @Test
  void wholeList_keepsAFewLargeObjects_andAllSmallOnes() throws Exception {
    try (KubernetesClient client = client(BOUND)) {
      CompletableFuture<List<ConfigMap>> list = listWhole(client);

      answer(next(), page(7, 1_000_000, "more"));
      answer(next(), page(40, 80_000, ""));

      assertThat(list.join()).hasSize(47).noneMatch(Trimming::isOutline);
    }
  }

  @Test
  void wholeList_endsAtThePageWithTooManyLargeObjects() throws Exception {
    try (KubernetesClient client = client(BOUND)) {
      CompletableFuture<List<ConfigMap>> list = listWhole(client);

      HttpExchange page = next();
      answer(page, page(10, 1_000_000, "more"));

      assertThat(page.getRequestURI().getQuery()).isEqualTo("limit=" + Pages.SIZE);
      assertThatThrownBy(list::join)
          .cause()
          .isInstanceOfSatisfying(
              KubernetesClientException.class,
              e -> assertThat(ApiRejection.message(e)).contains("too many large objects"));
    }
  }

  private static CompletableFuture<List<ConfigMap>> listWhole(KubernetesClient client) {
    return CompletableFuture.supplyAsync(() -> Pages.whole(client.configMaps().inNamespace("a")));
  }

  private KubernetesClient client(Duration timeout) {
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:%d/".formatted(server.getAddress().getPort()));
    config.setRequestRetryBackoffLimit(0);
    config.setRequestTimeout((int) timeout.toMillis());
    return KubernetesClients.of(config);
  }

  private static SharedIndexInformer<ConfigMap> informer(
      KubernetesClient client, String namespace) {
    return client.configMaps().inNamespace(namespace).withLimit(Pages.SIZE).runnableInformer(0);
  }

  private HttpExchange next() throws InterruptedException {
    return Objects.requireNonNull(
        requests.poll(BOUND.toSeconds(), TimeUnit.SECONDS), "no request has come");
  }

  private static String page(int objects, int bytes, String next) {
    return """
    {"apiVersion": "v1", "kind": "ConfigMapList", "metadata": {"continue": "%s"}, "items": %s}
    """
        .formatted(next, Collections.nCopies(objects, object("a", bytes)));
  }

  private static String object(String name, int bytes) {
    return """
    {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "%s"}, "data": {"a": "%s"}}
    """
        .formatted(name, "x".repeat(bytes));
  }

  private static void answer(HttpExchange request, String body) throws IOException {
    try (request) {
      request.sendResponseHeaders(200, 0);
      request.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
    }
  }
}
