package io.kvorum.operator.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("kubernetes")
final class KubernetesClientsIT {

  private static final String ACCEPTS = "ACCEPT ";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "genrsa -traditional -out user.key 2048",
        "ecparam -name prime256v1 -genkey -noout -out user.key",
        "genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out user.key",
        "genpkey -algorithm ED25519 -out user.key"
      })
  void user_logsIn_withAnyKindOfKey(String makeKey, @TempDir Path directory) throws Exception {
    var certificates = new Certificates(directory);
    certificates.issue("api", "IP:127.0.0.1");
    certificates.openssl(makeKey.split(" ", -1));
    certificates.openssl(
        "req -x509 -key user.key -subj /CN=alice -CA ca.crt -CAkey ca.key -out user.crt"
            .split(" ", -1));
    // Its one page tells about the connection.
    String serve =
        "openssl s_server -accept 127.0.0.1:0 -www -Verify 1 -CAfile ca.crt -cert api.crt -key api.key";
    try (Program api = Program.command(serve.split(" ", -1)).in(directory).start()) {
      api.awaitLine(ACCEPTS, Duration.ofMinutes(2));
      Config config = Config.empty();
      config.setMasterUrl("https://" + api.output().split(ACCEPTS, -1)[1].strip() + "/");
      config.setCaCertFile(certificates.file("ca.crt"));
      config.setClientCertFile(certificates.file("user.crt"));
      config.setClientKeyFile(certificates.file("user.key"));
      config.setRequestTimeout(120_000);

      try (KubernetesClient client = KubernetesClients.of(config)) {
        assertThat(client.raw("/")).containsPattern("Subject: CN ?= ?alice");
      }
    }
  }
}
