package io.kvorum.node.net.tls;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/// The JDK's certificate factory, extended to the certificates with empty names that etcd accepts
/// and the JDK does not parse. Bouncy Castle parses those.
///
/// It is installed as a provider, because the JDK's handshake asks the providers for its factory.
final class NamelessCertificates extends CertificateFactorySpi {

  private static final String ALTERNATIVE_NAMES = "2.5.29.17";

  private final CertificateFactory jdk;

  private NamelessCertificates() {
    try {
      jdk = CertificateFactory.getInstance("X.509", Security.getProvider("SUN"));
    } catch (CertificateException e) {
      throw new IllegalStateException("every JDK has X.509", e);
    }
  }

  /// Makes this the JVM's factory. A second call does nothing.
  static void install() {
    // Bouncy Castle then calls Ed25519 keys "EdDSA", as the JDK expects.
    System.setProperty("org.bouncycastle.emulate.oracle", "true");
    System.setProperty("org.bouncycastle.x509.allow_empty_issuer_cert", "true");
    Security.insertProviderAt(new Offer(), 1);
  }

  /// Whether the issuer is empty, or the subject is empty without critical alternative names.
  static boolean includes(X509Certificate certificate) {
    Set<String> critical = certificate.getCriticalExtensionOIDs();
    return certificate.getIssuerX500Principal().getName().isEmpty()
        || (certificate.getSubjectX500Principal().getName().isEmpty()
            && (critical == null || !critical.contains(ALTERNATIVE_NAMES)));
  }

  @Override
  public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
    if (!(in instanceof ByteArrayInputStream bytes)) {
      return jdk.generateCertificate(in);
    }
    bytes.mark(0);
    try {
      return jdk.generateCertificate(bytes);
    } catch (CertificateException rejection) {
      bytes.reset();
      try {
        var lenient = new org.bouncycastle.jcajce.provider.asymmetric.x509.CertificateFactory();
        if (lenient.engineGenerateCertificate(bytes) instanceof X509Certificate certificate
            && includes(certificate)) {
          return certificate;
        }
      } catch (CertificateException | RuntimeException | StackOverflowError _) {
        // Anybody may send these bytes, and Bouncy Castle does not limit their nesting.
      }
      throw rejection;
    }
  }

  @Override
  public Collection<? extends Certificate> engineGenerateCertificates(InputStream in)
      throws CertificateException {
    return jdk.generateCertificates(in);
  }

  @Override
  public CertPath engineGenerateCertPath(List<? extends Certificate> path)
      throws CertificateException {
    return jdk.generateCertPath(path);
  }

  @Override
  public CRL engineGenerateCRL(InputStream in) throws CRLException {
    return jdk.generateCRL(in);
  }

  @Override
  public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
    return jdk.generateCRLs(in);
  }

  @SuppressWarnings("serial") // It is never serialized.
  private static final class Offer extends Provider {
    Offer() {
      super("Kvorum", "1", "X.509 certificates with empty names");
      String type = NamelessCertificates.class.getName();
      putService(
          new Service(this, "CertificateFactory", "X.509", type, null, null) {
            @Override
            public Object newInstance(Object parameter) {
              return new NamelessCertificates();
            }
          });
    }
  }
}
