package io.kvorum.node.net.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Issues X.509 certificates with keys on the curve P-256.
///
/// @param name the subject of the issuer's own certificate
public record CertificateIssuer(X500Principal name, PrivateKey key) {

  private static final int SERIAL_BITS = 127;
  private static final int VERSION_3 = 2;

  /// The subject, key and validity period of a certificate.
  public record Subject(X500Principal name, PublicKey key, Instant from, Instant until) {}

  public static KeyPair newKeys() throws GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  /// Issues a CA certificate, as PEM.
  public String authority(Subject subject) throws GeneralSecurityException {
    var usage = new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign);
    return sign(
        subject,
        certificate -> {
          certificate.addExtension(Extension.keyUsage, true, usage);
          certificate.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
          certificate.addExtension(
              Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(id(subject.name())));
        });
  }

  /// Issues a certificate for servers and clients, as PEM.
  ///
  /// @param hosts names and addresses; if empty, it is only a client certificate
  public String leaf(Subject subject, List<String> hosts) throws GeneralSecurityException {
    var usage = new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment);
    KeyPurposeId[] purposes =
        hosts.isEmpty()
            ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
            : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    GeneralName[] names = hosts.stream().map(CertificateIssuer::name).toArray(GeneralName[]::new);
    return sign(
        subject,
        certificate -> {
          certificate.addExtension(Extension.keyUsage, true, usage);
          certificate.addExtension(
              Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
          certificate.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
          certificate.addExtension(
              Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(id(name)));
          if (names.length > 0) {
            certificate.addExtension(
                Extension.subjectAlternativeName, false, new GeneralNames(names));
          }
        });
  }

  private interface Extensions {
    void addTo(ExtensionsGenerator certificate) throws IOException, GeneralSecurityException;
  }

  /// Writes the fields of RFC 5280, section 4.1. Bouncy Castle's builder rejects a CA with an empty
  /// subject, which etcd accepts.
  private String sign(Subject subject, Extensions extensions) throws GeneralSecurityException {
    try {
      var added = new ExtensionsGenerator();
      extensions.addTo(added);
      var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(key);
      DERSequence content =
          sequence(
              new DERTaggedObject(0, new ASN1Integer(VERSION_3)),
              new ASN1Integer(new BigInteger(SERIAL_BITS, new SecureRandom())),
              signer.getAlgorithmIdentifier(),
              ASN1Sequence.getInstance(name.getEncoded()),
              sequence(new Time(Date.from(subject.from())), new Time(Date.from(subject.until()))),
              ASN1Sequence.getInstance(subject.name().getEncoded()),
              ASN1Sequence.getInstance(subject.key().getEncoded()),
              new DERTaggedObject(3, added.generate()));
      signer.getOutputStream().write(content.getEncoded());
      var signature = new DERBitString(signer.getSignature());
      DERSequence certificate = sequence(content, signer.getAlgorithmIdentifier(), signature);
      return Pem.text("CERTIFICATE", certificate.getEncoded());
    } catch (IOException | OperatorCreationException e) {
      throw new GeneralSecurityException(
          "cannot issue a certificate for " + subject.name() + ": " + e.getMessage(), e);
    }
  }

  private static DERSequence sequence(ASN1Encodable... elements) {
    return new DERSequence(elements);
  }

  /// Returns a CA's key identifier, which strict clients such as Python's require. It is derived
  /// from the name, so a CA with a new key needs a new name.
  private static byte[] id(X500Principal authority) throws GeneralSecurityException {
    return MessageDigest.getInstance("SHA-256").digest(authority.getEncoded());
  }

  private static GeneralName name(String host) {
    try {
      byte[] address = InetAddress.ofLiteral(host).getAddress();
      return new GeneralName(GeneralName.iPAddress, new DEROctetString(address));
    } catch (IllegalArgumentException noAddress) {
      return new GeneralName(GeneralName.dNSName, host);
    }
  }
}
