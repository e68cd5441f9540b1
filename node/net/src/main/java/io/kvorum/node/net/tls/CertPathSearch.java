package io.kvorum.node.net.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Searches for a path from a certificate to a trusted one, through the presented chain.
///
/// There may be several paths if CAs share a name or are cross-signed. One that [PathValidation]
/// accepts is enough. The JDK's own search would not say why it finds none.
final class CertPathSearch {

  /// Far more than real chains need. It bounds the work that a malicious chain can cause.
  private static final int MAX_SIGNATURE_CHECKS = 100;

  private final Set<X509Certificate> trusted;
  private final List<X509Certificate> shown;
  private final KeyPurpose purpose;
  private final Function<List<X509Certificate>, Instant> time;
  private int signatureChecks;

  /// @param shown the leaf certificate, followed by possible intermediates
  /// @param time tells when a path must be valid
  CertPathSearch(
      Set<X509Certificate> trusted,
      List<X509Certificate> shown,
      KeyPurpose purpose,
      Function<List<X509Certificate>, Instant> time) {
    this.time = time;
    this.trusted = trusted;
    this.shown = shown;
    this.purpose = purpose;
  }

  /// @throws CertificateException naming the invalid certificate and the reason
  void require() throws CertificateException {
    String rejection;
    try {
      rejection = rejection(List.of(shown.getFirst()));
    } catch (RuntimeException e) {
      // Bouncy Castle parses the key and dates of a nameless certificate only when they are used.
      throw new CertificateException("a certificate is damaged: " + e, e);
    }
    if (rejection != null) {
      throw new CertificateException(rejection);
    }
  }

  /// Returns why the path cannot be extended to a valid one, or null if it can.
  private @Nullable String rejection(List<X509Certificate> path) {
    return trusted.contains(path.getLast())
        ? new PathValidation(path, purpose, time.apply(path)).rejection()
        : rejectionAbove(path);
  }

  private @Nullable String rejectionAbove(List<X509Certificate> path) {
    X509Certificate last = path.getLast();
    String first = null;
    for (Collection<X509Certificate> issuers : List.of(trusted, shown)) {
      for (X509Certificate issuer : issuers) {
        if (!path.contains(issuer) && hasSigned(issuer, last)) {
          var longer = new ArrayList<>(path);
          longer.add(issuer);
          String rejection = rejection(longer);
          if (rejection == null) {
            return null;
          }
          first = first == null ? rejection : first;
        }
      }
    }
    return first == null
        ? "%s is signed by an unknown authority: %s"
            .formatted(last.getSubjectX500Principal(), last.getIssuerX500Principal())
        : first;
  }

  /// Compares names by their bytes, as etcd does. Names that only look alike are different.
  private boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    if (!Arrays.equals(
            issuer.getSubjectX500Principal().getEncoded(),
            certificate.getIssuerX500Principal().getEncoded())
        || ++signatureChecks > MAX_SIGNATURE_CHECKS) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException wrong) {
      return false;
    }
  }
}
