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
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Issues X.509 certificates with keys on the curve P-256.
///
/// @param name the subject of the issuer's own certificate
public record CertificateIssuer(X500Principal name, PrivateKey key) {

  private static final int SERIAL_BITS = 127;

  /// The subject, key and validity period of a certificate.
  public record Subject(X500Principal name, PublicKey key, Instant from, Instant until) {}

  public static KeyPair newKeys() throws GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  /// Issues a CA certificate, as PEM.
  public String authority(Subject subject) throws GeneralSecurityException {
    return sign(
        subject,
        certificate ->
            certificate
                .addExtension(
                    Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign))
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                .addExtension(
                    Extension.subjectKeyIdentifier,
                    false,
                    new SubjectKeyIdentifier(id(subject.name()))));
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
          certificate
              .addExtension(Extension.keyUsage, true, usage)
              .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes))
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(
                  Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(id(name)));
          if (names.length > 0) {
            certificate.addExtension(
                Extension.subjectAlternativeName, false, new GeneralNames(names));
          }
        });
  }

  private interface Extensions {
    void addTo(X509v3CertificateBuilder certificate) throws IOException, GeneralSecurityException;
  }

  private String sign(Subject subject, Extensions extensions) throws GeneralSecurityException {
    var certificate =
        new JcaX509v3CertificateBuilder(
            name,
            new BigInteger(SERIAL_BITS, new SecureRandom()),
            Date.from(subject.from()),
            Date.from(subject.until()),
            subject.name(),
            subject.key());
    try {
      extensions.addTo(certificate);
      var signer = new JcaContentSignerBuilder("SHA256withECDSA").build(key);
      return Pem.text("CERTIFICATE", certificate.build(signer).getEncoded());
    } catch (IOException | OperatorCreationException e) {
      throw new GeneralSecurityException(
          "cannot issue a certificate for " + subject.name() + ": " + e.getMessage(), e);
    }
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
