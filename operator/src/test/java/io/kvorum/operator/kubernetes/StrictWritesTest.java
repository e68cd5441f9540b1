package io.kvorum.operator.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreBackup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StrictWritesTest {
  private static final String UNSUPPORTED =
      "spec.type: Unsupported value: \"Delta\": supported values: \"Full\"";

  @Test
  void valueThatTheCrdLacks_saysWhatToApply() throws IOException {
    assertThat(rejection("StoreBackup.kvorum.io \"one\" is invalid: " + UNSUPPORTED))
        .isEqualTo(
            "the CRD storebackups.kvorum.io is outdated (spec.type: Unsupported value: \"Delta\"); "
                + CrdGaps.ADVICE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "admission webhook \"backups.example.org\" denied the request: " + UNSUPPORTED,
        "admission webhook \"backups.example.org\" denied the request: json: unknown field \"job\"",
        "ValidatingAdmissionPolicy 'full' with binding 'all' denied request: " + UNSUPPORTED
      })
  void denialOfAPolicy_keepsItsWords(String denial) throws IOException {
    assertThat(rejection(denial)).isEqualTo(denial);
  }

  /// Creates a StoreBackup on a server that rejects it with this message.
  private static String rejection(String message) throws IOException {
    String status =
        Serialization.asJson(new StatusBuilder().withCode(422).withMessage(message).build());
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(422, 0);
            exchange.getResponseBody().write(status.getBytes(UTF_8));
          }
        });
    server.start();
    Config config = Config.empty();
    config.setMasterUrl("http://127.0.0.1:%d/".formatted(server.getAddress().getPort()));
    var backup = new StoreBackup();
    backup.getMetadata().setName("one");
    backup.getMetadata().setNamespace("default");
    try (KubernetesClient client = KubernetesClients.of(config)) {
      return ApiRejection.message(
          catchThrowableOfType(KubernetesClientException.class, client.resource(backup)::create));
    } finally {
      server.stop(0);
    }
  }
}
