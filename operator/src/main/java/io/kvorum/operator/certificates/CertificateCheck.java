package io.kvorum.operator.certificates;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.kvorum.node.net.tls.KeyMatch;
import io.kvorum.node.net.tls.Trust;
import io.kvorum.operator.objects.PodTemplate;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/// Validates certificates before they are given to members.
final class CertificateCheck {

  private static final String KEY_TYPE = "UNKNOWN";

  /// The hashes of the pairs of certificate and key that match. Signing and verifying would take
  /// more CPU time than all else that a stable cluster needs.
  private static final Cache<HashCode, Boolean> MATCHING =
      CacheBuilder.newBuilder().maximumSize(4_096).build();

  private CertificateCheck() {}

  /// Why members can't use the Secret; empty if they can.
  ///
  /// @param asClient whether the certificate is also used as a client certificate
  /// @param hosts the DNS names that it must include
  static Optional<String> fault(Certificates own, boolean asClient, List<String> hosts) {
    if (own.missing().equals(Certificates.KEYS)) {
      return Optional.of("Secret " + own.secret() + " does not exist or is empty");
    }
    if (!own.missing().isEmpty()) {
      return Optional.of(
          "Secret %s has no %s".formatted(own.secret(), String.join(", ", own.missing())));
    }
    try {
      requireTrust(own.chain("ca.crt"), own, asClient);
      X509Certificate leaf = own.chain("tls.crt").getFirst();
      if (!keyMatches(own, leaf)) {
        return Optional.of("Secret %s: tls.key does not match tls.crt".formatted(own.secret()));
      }
      return hosts.stream()
          .filter(host -> !Trust.isFor(host, leaf))
          .findFirst()
          .map(host -> "Secret %s: tls.crt is not valid for %s".formatted(own.secret(), host));
    } catch (CertificateException e) {
      return Optional.of(
          "Secret %s: tls.crt cannot be verified with ca.crt: %s"
              .formatted(own.secret(), e.getMessage()));
    } catch (GeneralSecurityException e) {
      return Optional.of("Secret %s: %s".formatted(own.secret(), e.getMessage()));
    }
  }

  private static boolean keyMatches(Certificates own, X509Certificate leaf)
      throws GeneralSecurityException {
    HashCode pair =
        Hashing.sha256()
            .newHasher()
            .putBytes(leaf.getEncoded())
            .putString(own.pem("tls.key"), StandardCharsets.UTF_8)
            .hash();
    if (MATCHING.getIfPresent(pair) == null
        && !new KeyMatch(own.privateKey(), leaf.getPublicKey()).holds()) {
      return false;
    }
    MATCHING.put(pair, true);
    return true;
  }

  /// The earliest expiry of the certificate, its chain and its CA, which may be in the past. Empty
  /// if the Secret holds no certificates.
  static Optional<Instant> expiry(Certificates own) {
    try {
      List<X509Certificate> chain = own.chain("tls.crt");
      X500Principal issuer = chain.getLast().getIssuerX500Principal();
      // ca.crt may hold both the old and the renewed certificate of a CA.
      Optional<X509Certificate> authority =
          own.chain("ca.crt").stream()
              .filter(each -> each.getSubjectX500Principal().equals(issuer))
              .max(Comparator.comparing(CertificateCheck::end));
      return Stream.concat(chain.stream(), authority.stream())
          .map(CertificateCheck::end)
          .min(Comparator.naturalOrder());
    } catch (CertificateException _) {
      return Optional.empty();
    }
  }

  private static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  /// A CA that the peers trust, and that is in the clients' bundle or has signed something in it.
  /// Keys decide, because a renewed or cross-signed CA has another certificate. A CA that is only
  /// below one of the clients' is fine: no client's certificate leads to it.
  static Optional<X509Certificate> sharedAuthority(Certificates peers, Certificates clients) {
    List<X509Certificate> ofClients =
        Stream.of("ca.crt", PodTemplate.CLIENT_CA, "tls.crt")
            .flatMap(key -> certificates(clients, key))
            .toList();
    // The members' own chain has the intermediate CAs that lead to their ca.crt.
    return Stream.concat(certificates(peers, "ca.crt"), intermediates(peers))
        .filter(authority ->
            ofClients.stream()
                .anyMatch(each ->
                    each.getPublicKey().equals(authority.getPublicKey())
                        || hasSigned(authority, each)))
        .findFirst();
  }

  /// The CAs in the chain of `tls.crt`, up to one that `ca.crt` has. A root above it is not
  /// trusted.
  private static Stream<X509Certificate> intermediates(Certificates own) {
    List<X509Certificate> trusted = certificates(own, "ca.crt").toList();
    return certificates(own, "tls.crt").takeWhile(each -> !trusted.contains(each)).skip(1);
  }

  private static Stream<X509Certificate> certificates(Certificates of, String key) {
    try {
      return of.chain(key).stream();
    } catch (CertificateException _) {
      return Stream.empty();
    }
  }

  static boolean hasSigned(X509Certificate authority, X509Certificate certificate) {
    if (!certificate.getIssuerX500Principal().equals(authority.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  static boolean isTrustAnchorOf(X509Certificate authority, Certificates shown) {
    try {
      requireTrust(List.of(authority), shown, false);
      return true;
    } catch (CertificateException _) {
      return false;
    }
  }

  private static void requireTrust(
      List<X509Certificate> authorities, Certificates shown, boolean asClient)
      throws CertificateException {
    Trust trust = Trust.in(authorities, _ -> {});
    X509Certificate[] chain = shown.chain("tls.crt").toArray(new X509Certificate[0]);
    trust.checkServerTrusted(chain, KEY_TYPE);
    if (asClient) {
      trust.checkClientTrusted(chain, KEY_TYPE);
    }
  }
}
