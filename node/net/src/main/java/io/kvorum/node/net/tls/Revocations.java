package io.kvorum.node.net.tls;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/// A certificate revocation list, as it was read from its file.
///
/// @param list null if the file was unreadable; then all certificates are rejected, as in etcd
public record Revocations(String file, @Nullable X509CRL list) implements Trust.Rule {

  public static Revocations read(String file) {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      return new Revocations(
          file, (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(in));
    } catch (IOException | GeneralSecurityException _) {
      return new Revocations(file, null);
    }
  }

  public boolean isReadable() {
    return list != null;
  }

  @Override
  public void check(X509Certificate[] chain) throws CertificateException {
    if (list == null) {
      throw new CertificateException("cannot read the revocation list " + file);
    }
    for (X509Certificate certificate : chain) {
      if (list.getRevokedCertificate(certificate.getSerialNumber()) != null) {
        throw new CertificateException(
            "certificate " + certificate.getSerialNumber().toString(16) + " is revoked");
      }
    }
  }
}
