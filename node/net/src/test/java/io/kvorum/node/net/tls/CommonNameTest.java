package io.kvorum.node.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBMPString;
import org.bouncycastle.asn1.DERPrintableString;
import org.bouncycastle.asn1.DERT61String;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.junit.jupiter.api.Test;

/// A subject must never yield a name other than the one that was signed.
final class CommonNameTest {

  @Test
  void specialCharacters_comeBackUnchanged() throws IOException {
    char[] alphabet = "a \\,+=#\";<\r\n\0ü0".toCharArray();
    for (char first : alphabet) {
      for (char second : alphabet) {
        String pair = new String(new char[] {first, second});
        for (String name :
            new String[] {pair, pair + "root", "root" + pair, "x" + pair + "CN=root"}) {
          assertThat(last(new DERUTF8String(name))).isEqualTo(name);
        }
      }
    }
  }

  @Test
  void everyStringType_isDecoded() throws IOException {
    assertThat(last(new DERPrintableString("user"))).isEqualTo("user");
    assertThat(last(new DERT61String("jürgen"))).isEqualTo("jürgen");
    assertThat(last(new DERBMPString("jürgen"))).isEqualTo("jürgen");
  }

  @Test
  void ofSeveralNames_theLastCounts() {
    // The text form lists the parts in reverse.
    assertThat(CommonName.of(new X500Principal("CN=last,O=o,CN=first"))).isEqualTo("last");
    assertThat(CommonName.of(new X500Principal("O=o+CN=last,CN=first"))).isEqualTo("last");
  }

  @Test
  void missingOrAmbiguousName_isEmpty() throws IOException {
    assertThat(CommonName.of(new X500Principal("O=o"))).isEmpty();
    assertThat(CommonName.of(new X500Principal("CN=a+CN=b,CN=first"))).isEmpty();
    assertThat(last(new ASN1Integer(1))).isEmpty();
  }

  @Test
  void roleOfACertificate_comesBackBesideTheName() {
    String role = CertificateRole.PREFIX + "a/b_c@d.e:1-2";
    var subject = new X500Principal(CertificateRole.subject("a/b_c@d.e~1", role).getEncoded());

    assertThat(CommonName.of(subject)).isEqualTo("a/b_c@d.e~1");
    assertThat(CertificateRole.in(subject.getName())).isEqualTo(role);
    assertThat(CertificateRole.in("CN=a,UID=a")).isEmpty();
  }

  @Test
  void ambiguousName_isStillPresent() {
    assertThat(CommonName.isIn(new X500Principal("CN=a+CN=root"))).isTrue();
    assertThat(CommonName.isIn(new X500Principal("CN=,O=o"))).isFalse();
    assertThat(CommonName.isIn(new X500Principal("O=o"))).isFalse();
  }

  private static String last(ASN1Encodable name) throws IOException {
    var subject = new X500NameBuilder().addRDN(BCStyle.CN, "first").addRDN(BCStyle.CN, name);
    return CommonName.of(new X500Principal(subject.build().getEncoded()));
  }
}
