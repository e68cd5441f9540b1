package io.kvorum.node.net.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.List;

/// Further checks of a trusted certificate: it must not be revoked, and must have an allowed name.
///
/// @param revocations the CRL file; empty for none
/// @param commonNames the allowed common names; empty allows any, as for `hostnames`
public record CertificateRules(
    String revocations, List<String> commonNames, List<String> hostnames) {

  public void check(X509Certificate[] chain) throws CertificateException {
    if (!revocations.isEmpty()) {
      checkRevocation(chain);
    }
    String own = CommonName.of(chain[0]);
    if (!commonNames.isEmpty() && !commonNames.contains(own)) {
      throw new CertificateException("common name " + own + " is not one of " + commonNames);
    }
    if (!hostnames.isEmpty() && hostnames.stream().noneMatch(name -> Trust.isFor(name, chain[0]))) {
      throw new CertificateException("the certificate contains none of " + hostnames);
    }
  }

  /// Reads the CRL on every handshake, so that a new file takes effect at once.
  private void checkRevocation(X509Certificate[] chain) throws CertificateException {
    try (InputStream in = Files.newInputStream(Path.of(revocations))) {
      var list = (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(in);
      for (X509Certificate certificate : chain) {
        if (list.getRevokedCertificate(certificate.getSerialNumber()) != null) {
          throw new CertificateException(
              "certificate " + certificate.getSerialNumber().toString(16) + " is revoked");
        }
      }
    } catch (IOException | CRLException e) {
      throw new CertificateException("cannot read the revocation list " + revocations, e);
    }
  }
}
