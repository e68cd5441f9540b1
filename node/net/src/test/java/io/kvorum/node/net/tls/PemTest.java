package io.kvorum.node.net.tls;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.security.cert.CertificateException;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PemTest {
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
