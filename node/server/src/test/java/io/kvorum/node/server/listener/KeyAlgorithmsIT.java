package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Keys pass between the JDK and native code. Each kind signs and is verified, in each version of
/// TLS.
@Tag("store")
final class KeyAlgorithmsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RSA",
        "ED25519",
        "EC -pkeyopt ec_paramgen_curve:P-256",
        "EC -pkeyopt ec_paramgen_curve:P-384",
        "EC -pkeyopt ec_paramgen_curve:P-521"
      })
  void memberAndClient_showOne(String algorithm, @TempDir Path directory) throws Exception {
    var certificates = new Certificates(directory);
    certificates.issueWithKey("both", "DNS:member", "-algorithm " + algorithm);
    String certificate = certificates.file("both.crt");
    String key = certificates.file("both.key");
    String authority = certificates.file("ca.crt");
    try (var listeners =
        new ListenersFixture(
            "https",
            "--cert-file=" + certificate,
            "--key-file=" + key,
            "--trusted-ca-file=" + authority,
            "--client-cert-auth")) {
      for (String version : List.of("1.2", "1.3")) {
        Program.Result health =
            Program.command("curl", "-sS", "--tlsv" + version, "--tls-max", version)
                .with("--cert", certificate, "--key", key, "--cacert", authority)
                .with("--connect-to", "member::" + listeners.address + ":")
                .with(listeners.url("https").replace(listeners.address, "member") + "/health")
                .run(BOUND);
        assertThat(health.output()).as("TLS %s: %s", version, health.errors()).contains("true");
      }
    }
  }
}
