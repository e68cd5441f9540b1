package io.kvorum.node.server.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Certificates with an empty subject or issuer, as the member's, as a client's and in a CA bundle.
@Tag("store")
final class NamelessCertificatesIT {
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String SPIFFE = "subjectAltName=critical,URI:spiffe://example.org/a";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"EC -pkeyopt group:P-256", "RSA", "ED25519"})
  void namelessCertificates_countLikeOthers(String algorithm) throws Exception {
    var certificates = new Certificates(directory);
    certificates.openssl(("genpkey -out own.key -algorithm " + algorithm).split(" ", -1));
    certificates.openssl("genpkey", "-out", "other.key", "-algorithm", "ED25519");
    selfSign(certificates, "root", "own.key", SPIFFE);
    selfSign(certificates, "stranger", "other.key", SPIFFE);
    certificates.openssl("req", "-new", "-key", "own.key", "-subj", "/", "-out", "request");
    sign(certificates, "critical", "ca.crt", "ca.key", "2", SPIFFE);
    sign(certificates, "uncritical", "ca.crt", "ca.key", "2", "subjectAltName=DNS:a");
    sign(certificates, "bare", "ca.crt", "ca.key", "2", "keyUsage=digitalSignature");
    sign(certificates, "below", "root.crt", "own.key", "2", SPIFFE);
    sign(certificates, "expired", "root.crt", "own.key", "-1", SPIFFE);
    sign(certificates, "forged", "stranger.crt", "other.key", "2", SPIFFE);
    sign(certificates, "serving", "root.crt", "own.key", "2", "extendedKeyUsage=serverAuth");
    sign(certificates, "unknown", "root.crt", "own.key", "2", "1.2.3.4=critical,ASN1:NULL");
    Files.writeString(
        directory.resolve("bundle.crt"),
        Files.readString(directory.resolve("root.crt"))
            + Files.readString(directory.resolve("ca.crt")));

    try (var listeners =
        new ListenersFixture(
            "https",
            "--cert-file=" + certificates.file("server.crt"),
            "--key-file=" + certificates.file("own.key"),
            "--trusted-ca-file=" + certificates.file("bundle.crt"),
            "--client-cert-auth") {
          @Override
          void prepare(String address) {
            selfSign(certificates, "server", "own.key", "subjectAltName=critical,IP:" + address);
          }
        }) {
      for (String client : new String[] {"root", "critical", "uncritical", "bare", "below"}) {
        assertThat(health(listeners, client)).as(client).contains("\"health\":\"true\"");
      }
      for (String version : new String[] {"-tls1_2", "-tls1_3"}) {
        assertThat(healthInSession(listeners, version, "-sess_out")).contains("\"health\"");
        assertThat(healthInSession(listeners, version, "-sess_in")).contains("\"health\"");
      }
      for (String client : new String[] {"expired", "forged", "serving", "unknown"}) {
        assertThat(health(listeners, client)).as(client).isEmpty();
      }
    }
  }

  private static void selfSign(Certificates certificates, String name, String key, String names) {
    certificates.openssl(
        "req", "-x509", "-new", "-key", key, "-subj", "/", "-addext", names, "-out", name + ".crt");
  }

  private void sign(
      Certificates certificates,
      String name,
      String issuer,
      String key,
      String days,
      String extension)
      throws IOException {
    Files.writeString(directory.resolve("extensions"), extension + "\n");
    certificates.openssl(
        "x509 -req -in request -CA %s -CAkey %s -days %s -extfile extensions -out %s.crt"
            .formatted(issuer, key, days, name)
            .split(" ", -1));
  }

  /// Unlike etcd's clients, curl cannot verify a server whose issuer is empty.
  private String health(ListenersFixture listeners, String client) {
    return Program.command("curl", "-s", "--insecure", "--cert", client + ".crt")
        .with("--key", "own.key", listeners.url("https") + "/health")
        .in(directory)
        .run(BOUND)
        .output();
  }

  private String healthInSession(ListenersFixture listeners, String version, String direction) {
    return Program.command("openssl", "s_client", version, "-ign_eof", direction, "session")
        .with(
            "-connect",
            listeners.address + ":" + ListenersFixture.PORT,
            "-cert",
            "root.crt",
            "-key",
            "own.key")
        .in(directory)
        .run("GET /health HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII), BOUND)
        .output();
  }
}
