package io.kvorum.node.net.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Builds the chain to present from a certificate file. Real files have duplicates, extra
/// certificates or the wrong order, all of which the JDK rejects.
public final class PresentedChain {

  private PresentedChain() {}

  /// Returns the file's first certificate, followed by its issuers in order.
  public static List<X509Certificate> of(List<X509Certificate> file) {
    var chain = new ArrayList<>(List.of(file.getFirst()));
    for (X509Certificate next = issuer(file, chain); next != null; next = issuer(file, chain)) {
      chain.add(next);
    }
    return chain;
  }

  private static @Nullable X509Certificate issuer(
      List<X509Certificate> file, List<X509Certificate> chain) {
    X509Certificate last = chain.getLast();
    List<X509Certificate> named =
        file.stream()
            .distinct()
            .filter(other -> other.getSubjectX500Principal().equals(last.getIssuerX500Principal()))
            .filter(other -> !chain.contains(other))
            .toList();
    return named.size() < 2
        ? (named.isEmpty() ? null : named.getFirst())
        : named.stream().filter(other -> hasSigned(other, last)).findFirst().orElse(null);
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException wrong) {
      return false;
    }
  }
}
