package io.kvorum.operator.certificates;

import io.kvorum.crds.BootstrapSpec;
import io.kvorum.node.net.tls.Pem;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What the certificates in `importFrom` tell of the CAs of an import's source.
final class SourceAuthorities {
  private SourceAuthorities() {}

  /// Whether one of `wanted` signs the source's servers, and none its clients. Members that trusted
  /// them for clients would show the source's keys to those whom it rejects.
  ///
  /// @param admitted the CAs whose clients the members admit already. They are no objection
  static boolean signOnlyServers(
      List<X509Certificate> wanted,
      List<X509Certificate> admitted,
      BootstrapSpec.Import from,
      Secrets secrets) {
    List<PublicKey> added =
        keys(wanted).stream().filter(key -> !keys(admitted).contains(key)).toList();
    if (added.isEmpty()) {
      return false;
    }
    List<X509Certificate> client = read(secrets, from.certSecretRef(), "tls.crt");
    return !client.isEmpty()
        && keys(read(secrets, from.caSecretRef(), "ca.crt")).stream().anyMatch(added::contains)
        && wanted.stream()
            .noneMatch(authority ->
                client.stream().anyMatch(each -> CertificateCheck.hasSigned(authority, each)));
  }

  private static List<PublicKey> keys(List<X509Certificate> certificates) {
    return certificates.stream().map(X509Certificate::getPublicKey).toList();
  }

  /// The import reports a Secret that is missing or damaged.
  private static List<X509Certificate> read(
      Secrets secrets, BootstrapSpec.@Nullable PemRef file, String defaultKey) {
    try {
      return file == null
          ? List.of()
          : Pem.certificates(
              secrets.text(file.name(), Objects.requireNonNullElse(file.key(), defaultKey)));
    } catch (CertificateException _) {
      return List.of();
    }
  }
}
