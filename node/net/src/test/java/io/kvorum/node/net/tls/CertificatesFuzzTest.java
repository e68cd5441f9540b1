package io.kvorum.node.net.tls;

import io.kvorum.testkit.fuzz.FuzzTarget;
import io.kvorum.testkit.fuzz.FuzzedParser;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.Extensions;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.Validity;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/// PEM files, keys in DER, and chains of certificates with correct signatures over any content.
final class CertificatesFuzzTest extends FuzzTarget {

  private static final String ALGORITHM = "SHA256withECDSA";
  private static final byte[] ALGORITHM_DER = HexFormat.of().parseHex("300a06082a8648ce3d040302");

  private final KeyPair keys = keys("EC", 256);

  CertificatesFuzzTest() throws GeneralSecurityException {}

  @Override
  protected List<FuzzedParser> parsers() throws Exception {
    Class<?> rejected = GeneralSecurityException.class;
    byte[] pkcs8 = keys.getPrivate().getEncoded();
    byte[] pkcs1 =
        PrivateKeyInfo.getInstance(keys("RSA", 512).getPrivate().getEncoded())
            .getPrivateKey()
            .getOctets();
    byte[] sec1 =
        new org.bouncycastle.asn1.sec.ECPrivateKey(
                256, BigInteger.TEN, X9ObjectIdentifiers.prime256v1)
            .getEncoded();
    return List.of(
        FuzzedParser.ofBytes(this::verify, rejected)
            .seeds(
                join(List.of(leaf("UID=kvorum:certificate:r,CN=a"), authority())),
                join(List.of(leaf(""), authority()))),
        FuzzedParser.ofText(Pem::privateKey, rejected)
            .seeds(Pem.text("PRIVATE KEY", pkcs8).replaceFirst("\n", "\nA-b: c\n\n")),
        FuzzedParser.ofBytes(der -> Pem.privateKey(Pem.text("PRIVATE KEY", der)), rejected)
            .seeds(pkcs8),
        FuzzedParser.ofBytes(der -> Pem.privateKey(Pem.text("RSA PRIVATE KEY", der)), rejected)
            .seeds(pkcs1),
        FuzzedParser.ofBytes(der -> Pem.privateKey(Pem.text("EC PRIVATE KEY", der)), rejected)
            .seeds(sec1),
        FuzzedParser.ofBytes(der -> Pem.publicKey(Pem.text("PUBLIC KEY", der)), rejected)
            .seeds(keys.getPublic().getEncoded()));
  }

  /// The same keys in every run, because the corpus holds the public key.
  private static KeyPair keys(String algorithm, int bits) throws GeneralSecurityException {
    var random = SecureRandom.getInstance("SHA1PRNG");
    random.setSeed(1);
    var generator = KeyPairGenerator.getInstance(algorithm);
    generator.initialize(bits, random);
    return generator.generateKeyPair();
  }

  private byte[] leaf(String subject) throws Exception {
    return unsigned(
        subject,
        Extension.create(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(names("*.b.c", "10.0.0.1", "a@b.c", "x://a.b.c:1/"))),
        Extension.create(
            Extension.extendedKeyUsage,
            false,
            new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth)));
  }

  private byte[] authority() throws Exception {
    var constraints =
        new NameConstraints(
            subtrees(names("b.c", "10.0.0.0/8", "a@b.c", ".b.c")),
            subtrees(names("x.y", "10.1.0.0/16", "x.y", "x.y")));
    return unsigned(
        "CN=ca",
        Extension.create(Extension.basicConstraints, true, new BasicConstraints(1)),
        Extension.create(Extension.nameConstraints, false, constraints));
  }

  private static GeneralName[] names(String host, String address, String mail, String uri) {
    return new GeneralName[] {
      new GeneralName(GeneralName.dNSName, host),
      new GeneralName(GeneralName.iPAddress, address),
      new GeneralName(GeneralName.rfc822Name, mail),
      new GeneralName(GeneralName.uniformResourceIdentifier, uri)
    };
  }

  private static GeneralSubtree[] subtrees(GeneralName[] names) {
    return Stream.of(names).map(GeneralSubtree::new).toArray(GeneralSubtree[]::new);
  }

  private byte[] unsigned(String subject, Extension... extensions) throws IOException {
    var validity =
        new Validity(
            new Time(Date.from(Instant.EPOCH)),
            new Time(Date.from(Instant.parse("2999-01-01T00:00:00Z"))));
    return new TBSCertificate(
            new ASN1Integer(2),
            new ASN1Integer(1),
            AlgorithmIdentifier.getInstance(ALGORITHM_DER),
            new X500Name("CN=ca"),
            validity,
            subject.isEmpty() ? new X500Name(new RDN[0]) : new X500Name(subject),
            SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded()),
            null,
            null,
            new Extensions(extensions))
        .getEncoded();
  }

  /// The first part is the leaf, and the last one is trusted.
  private void verify(byte[] input) throws Exception {
    var pem = new StringBuilder();
    for (byte[] part : split(input).stream().limit(4).toList()) {
      pem.append(Pem.text("CERTIFICATE", signed(part)));
    }
    List<X509Certificate> chain = Pem.certificates(pem.toString());
    CommonName.of(chain.getFirst());
    CertificateRole.in(chain.getFirst().getSubjectX500Principal().getName());
    Trust.isFor("10.0.0.1", chain.getFirst());
    Trust.isFor("a.b.c", chain.getFirst());
    Trust.in(List.of(chain.getLast()), _ -> {})
        .require(chain.toArray(X509Certificate[]::new), KeyPurpose.SERVER, null);
  }

  private byte[] signed(byte[] content) throws Exception {
    var signer = Signature.getInstance(ALGORITHM);
    signer.initSign(keys.getPrivate());
    signer.update(content);
    byte[] signature = new DERBitString(signer.sign()).getEncoded();
    int length = content.length + ALGORITHM_DER.length + signature.length;
    // A sequence whose length takes two bytes.
    return ByteBuffer.allocate(Integer.BYTES + length)
        .putInt(0x3082_0000 | length)
        .put(content)
        .put(ALGORITHM_DER)
        .put(signature)
        .array();
  }
}
