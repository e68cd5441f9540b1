package io.kvorum.node.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.testkit.Golden;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/// What is thought of certificates, as [Chain] reads them: `client CHAIN`, or `server HOST CHAIN`
/// for one that was dialled as this host.
final class TrustGoldenTest {

  private static final Pattern TIME = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT[0-9:]+Z");

  @TestFactory
  List<DynamicTest> scripts() {
    return Golden.scripts(
        Path.of("src/test/resources/golden"),
        () ->
            command -> {
              String line = command.name() + " " + String.join(" ", command.args());
              return TIME.matcher(PresentedCertificates.of(line, "").verification())
                  .replaceAll("TIME");
            });
  }

  @Test
  void namelessCertificate_mayBeSignedWithPss_butNotWithSha1() throws Exception {
    String line = "client ca trusted key=RSA2048 ; leaf nameless names=DNS:a.example sign=";

    assertThat(PresentedCertificates.of(line + "SHA256PSS", "").verification())
        .isEqualTo(PresentedCertificates.TAKEN);
    assertThat(PresentedCertificates.of(line + "SHA1PSS", "").verification()).contains("insecure");
  }

  @Test
  void connectionThatAsksForAHost_andNamesNone_isRejected() throws Exception {
    var chain = new Chain("ca trusted ; leaf names=DNS:member.example", "");
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    assertThatThrownBy(() ->
            Trust.in(chain.trusted(), _ -> {})
                .checkServerTrusted(chain.shown().toArray(new X509Certificate[0]), "", engine))
        .isInstanceOf(CertificateException.class)
        .hasMessageContaining("member.example");
  }
}
