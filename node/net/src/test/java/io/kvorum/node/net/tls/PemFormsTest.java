package io.kvorum.node.net.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// PEM files as people save and edit them. The texts have one character for each byte.
final class PemFormsTest {

  private final KeyPair keys = CertificateIssuer.newKeys();
  private final String key = Pem.text("PRIVATE KEY", keys.getPrivate().getEncoded());
  private final String one = authority("CN=one");
  private final String two = authority("CN=two");

  @TempDir private Path directory;

  PemFormsTest() throws GeneralSecurityException {}

  private String authority(String text) throws GeneralSecurityException {
    var name = new X500Principal(text);
    Instant until = Instant.parse("2150-01-01T00:00:00Z");
    return new CertificateIssuer(name, keys.getPrivate())
        .authority(new CertificateIssuer.Subject(name, keys.getPublic(), Instant.EPOCH, until));
  }

  static Stream<Named<UnaryOperator<String>>> harmless() {
    return Stream.of(
        named("no final newline", String::strip),
        named("CRLF", text -> text.replace("\n", "\r\n")),
        named("byte order mark", text -> "\u00ef\u00bb\u00bf" + text),
        named("Latin-1 comment", text -> "# Zürich\n" + text),
        named("ruler", text -> "----- ours -----\n" + text),
        named("trailing blanks", text -> text.replace("\n", " \t\n")),
        named("indented body", text -> text.replaceAll("(?m)^(?=[^-])", "  ")),
        named("header", text -> text.replaceFirst("\n", "\nComment: a-b\n\n")));
  }

  static Stream<Named<UnaryOperator<String>>> disabling() {
    return Stream.of(
        named("# before each line", text -> text.replaceAll("(?m)^", "# ")),
        named("# without a blank", text -> text.replaceAll("(?m)^", "#")),
        named("// before each line", text -> text.replaceAll("(?m)^", "// ")),
        named("# before BEGIN", text -> "# " + text),
        named("# before END", text -> text.replace("-----END", "# -----END")),
        named("# before the body", text -> text.replaceAll("(?m)^(?=[^-])", "# ")),
        named("indented", text -> text.indent(2)),
        named("text after END", text -> text.strip() + " old\n"),
        named("one line", text -> text.replace("\n", " ") + "\n"));
  }

  @ParameterizedTest
  @MethodSource("harmless")
  void savedForm_isRead(UnaryOperator<String> form) throws Exception {
    Path certificates = file(form.apply(one) + form.apply(two));
    Path keyFile = file(form.apply(key));

    assertThat(pem(certificates).certificates()).isEqualTo(Pem.certificates(one + two)).hasSize(2);
    assertThat(pem(keyFile).key()).isEqualTo(keys.getPrivate());
    assertThatCode(() -> Pem.serverContext(file(form.apply(one)), keyFile))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> check(form.apply(revoking(one)), one))
        .hasMessageEndingWith("is revoked");
  }

  @ParameterizedTest
  @MethodSource("disabling")
  void disabledBlock_isSkipped_andNamedIfNothingIsLeft(UnaryOperator<String> form)
      throws Exception {
    String oldKey = Pem.text("PRIVATE KEY", CertificateIssuer.newKeys().getPrivate().getEncoded());

    assertThat(Pem.certificates(form.apply(one) + two)).isEqualTo(Pem.certificates(two));
    assertThat(Pem.certificates(two + form.apply(one))).isEqualTo(Pem.certificates(two));
    assertThat(Pem.privateKey(form.apply(oldKey) + key)).isEqualTo(keys.getPrivate());
    assertThatThrownBy(() -> Pem.publicKey("\n" + form.apply(one)))
        .hasMessageStartingWith("holds no public key: the block in line 2 ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"EC PRIVATE KEY", "RSA PRIVATE KEY", "ECDSA PRIVATE KEY"})
  void keyWithAnotherLabel_isRead(String label) throws Exception {
    assertThat(Pem.privateKey(key.replace("PRIVATE KEY", label))).isEqualTo(keys.getPrivate());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "# a comment\n"})
  void linesThatEndWithCrAlone_areNamed_andHideNoRevocation(String comment) throws Exception {
    String list = (comment + revoking(two)).replace('\n', '\r');

    assertThatThrownBy(() -> Pem.certificates((comment + one).replace('\n', '\r')))
        .hasMessageEndingWith("has lines that end with CR alone; save the file with LF or CRLF");
    assertThatThrownBy(() -> check(revoking(one) + list, two)).hasMessageEndingWith("is damaged");
  }

  @Test
  void everyRevocationListOfAFile_counts() throws Exception {
    String first = revoking(one);
    String second = revoking(two);

    assertThatThrownBy(() -> check(first + second, two)).hasMessageEndingWith("is revoked");
    assertThatCode(() -> check(first + second.replaceAll("(?m)^", "# "), two))
        .doesNotThrowAnyException();
    assertThatThrownBy(() -> check(first + second.substring(0, 80), two))
        .hasMessageEndingWith("is damaged");
    assertThatThrownBy(() -> check("", two)).hasMessageStartingWith("cannot read");
  }

  @SuppressWarnings("JavaUtilDate") // Bouncy Castle takes nothing else.
  private String revoking(String certificate) throws Exception {
    var list = new JcaX509v2CRLBuilder(new X500Principal("CN=one"), new Date(0));
    list.addCRLEntry(Pem.certificates(certificate).getFirst().getSerialNumber(), new Date(0), 0);
    var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
    return Pem.text("X509 CRL", list.build(signer).getEncoded());
  }

  private void check(String lists, String certificate) throws Exception {
    Revocations.read(file(lists).toString())
        .check(Pem.certificates(certificate).toArray(X509Certificate[]::new));
  }

  private static PemFile pem(Path file) {
    return PemFile.read("--flag", file.toString(), IllegalArgumentException::new);
  }

  private Path file(String text) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "", ".pem"), text, ISO_8859_1);
  }
}
