package io.kvorum.node.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CertificateIssuerTest {
  /// X.509 writes the years from 2050 on in another format.
  private static final Instant UNTIL = Instant.parse("2150-01-01T00:00:00Z");

  @ParameterizedTest
  @ValueSource(strings = {"CN=ca,OU=a", ""})
  void leaf_isTrusted_evenIfItsCaHasNoName(String caName) throws GeneralSecurityException {
    KeyPair keys = CertificateIssuer.newKeys();
    var issuer = new CertificateIssuer(new X500Principal(caName), keys.getPrivate());

    String ca = issuer.authority(subject(caName, keys));
    String leaf = issuer.leaf(subject("CN=a", CertificateIssuer.newKeys()), List.of("a.example"));

    X509Certificate[] chain = Pem.certificates(leaf).toArray(new X509Certificate[0]);
    Trust.in(Pem.certificates(ca), _ -> {}).checkClientTrusted(chain, "EC");
    assertThat(chain[0].getIssuerX500Principal()).isEqualTo(issuer.name());
    assertThat(chain[0].getNotAfter().toInstant()).isEqualTo(UNTIL);
    assertThat(Trust.isFor("a.example", chain[0])).isTrue();
  }

  private static CertificateIssuer.Subject subject(String name, KeyPair keys) {
    return new CertificateIssuer.Subject(
        new X500Principal(name), keys.getPublic(), Instant.EPOCH, UNTIL);
  }
}
