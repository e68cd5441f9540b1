package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// The plugin's StoreOperations have generated names, so each request would create one.
final class LostApiResponseTest {
  @Test
  void creation_isSentOnce_withoutRetries() throws Exception {
    var creations = new AtomicInteger();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            if (exchange.getRequestMethod().equals("POST")) {
              creations.incrementAndGet();
            } else {
              exchange.sendResponseHeaders(200, 0);
            }
          }
        });
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:%d/".formatted(server.getAddress().getPort()));
    config.setRequestRetryBackoffLimit(0);
    try (KubernetesClient client = KubernetesClients.of(config)) {
      assertThat(client.raw("/cluster")).isEmpty();

      assertThatThrownBy(() -> client.raw("/operations", "POST", "{}"))
          .isInstanceOf(KubernetesClientException.class);

      assertThat(creations).hasValue(1);
    } finally {
      server.stop(0);
    }
  }
}
