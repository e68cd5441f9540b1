package io.kvorum.node.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.security.InvalidKeyException;
import java.security.cert.CertificateException;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PemTest {
  /// After the curve comes nothing, a public key, a public key and a NULL, or only a NULL.
  @ParameterizedTest
  @ValueSource(strings = {"", "a10403020004", "a104030200040500", "0500"})
  void sec1Key_mayEndWithUnknownElements_asInGo(String end) throws InvalidKeyException {
    String secret = "17".repeat(32);
    String elements = "020101" + "0420" + secret + "a00a06082a8648ce3d030107" + end;
    byte[] sec1 = HexFormat.of().parseHex("30%02x%s".formatted(elements.length() / 2, elements));

    var key = (ECPrivateKey) Pem.privateKey(Pem.text("EC PRIVATE KEY", sec1));

    assertThat(key.getS().toString(16)).isEqualTo(secret);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a:-----BEGIN A-----\n",
        "-----BEGIN A-----a:",
        "-----BEGIN A-----\n",
        "a: b-c\n",
        "-",
        " "
      })
  void hostileText_isRejectedInLinearTime(String part) {
    String text = "-----BEGIN A-----\n" + part.repeat(1_000_000 / part.length());

    assertTimeoutPreemptively(
        Duration.ofSeconds(20),
        () -> {
          assertThatThrownBy(() -> Pem.certificates(text)).isInstanceOf(CertificateException.class);
        });
  }
}
