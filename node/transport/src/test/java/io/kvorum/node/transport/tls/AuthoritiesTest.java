package io.kvorum.node.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.Trust;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a CA file means for connections that are already open.
final class AuthoritiesTest {

  private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");

  @TempDir Path directory;

  @Test
  void fileThatEndsWithinACertificate_closesNobody() throws Exception {
    String first = new Authority("first").text();
    String second = new Authority("second").text().strip();
    for (int length = 1; length < second.length(); length++) {
      assertThat(rule(first + second.substring(0, length))).as("%d bytes", length).isEmpty();
    }
    for (String end : List.of("", "\n", "\r\n# a remark", "\n---\n")) {
      assertThat(rule(first + second + end)).isPresent();
    }
  }

  @Test
  void expiredCertificate_staysUntilItsAuthorityIsRemoved() throws Exception {
    var own = new Authority("own");
    String other = new Authority("other").text();
    X509Certificate[] chain = own.expiredLeaf();
    assertThatCode(() -> rule(other + own.text()).orElseThrow().check(chain))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> rule(other).orElseThrow().check(chain))
        .hasMessageContaining("unknown authority");
  }

  private Optional<Trust.Rule> rule(String text) throws Exception {
    Path file = Files.writeString(directory.resolve("ca.crt"), text);
    return Authorities.read("--trusted-ca-file", file.toString()).forOpenConnections(true);
  }

  private record Authority(X500Principal name, KeyPair keys) {
    Authority(String name) throws Exception {
      this(new X500Principal("CN=" + name), CertificateIssuer.newKeys());
    }

    String text() throws Exception {
      return issuer().authority(subject(name, keys, Duration.ofDays(36_500)));
    }

    X509Certificate[] expiredLeaf() throws Exception {
      var leaf =
          subject(new X500Principal("CN=a"), CertificateIssuer.newKeys(), Duration.ofDays(1));
      return Pem.certificates(issuer().leaf(leaf, List.of("a"))).toArray(X509Certificate[]::new);
    }

    private CertificateIssuer issuer() {
      return new CertificateIssuer(name, keys.getPrivate());
    }

    private static CertificateIssuer.Subject subject(
        X500Principal of, KeyPair with, Duration life) {
      return new CertificateIssuer.Subject(of, with.getPublic(), START, START.plus(life));
    }
  }
}
