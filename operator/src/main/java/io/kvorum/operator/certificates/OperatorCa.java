package io.kvorum.operator.certificates;

import com.google.common.net.InetAddresses;
import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import javax.security.auth.x500.X500Principal;

/// The operator's certificate authority for one plane of a cluster. The CA and its certificates are
/// renewed after two thirds of their lifetime.
record OperatorCa(Certificates own, Instant now) {

  private static final Duration CA_VALIDITY = Duration.ofDays(3_650);

  /// How far a node's clock may be behind the operator's.
  private static final Duration SKEW = Duration.ofHours(1);

  /// Loads the CA from the Secret, or creates one if the Secret is empty. A renewal keeps the name
  /// and key, so clients with the old CA certificate keep working.
  static OperatorCa of(Certificates stored, Instant now) throws GeneralSecurityException {
    if (!stored.missing().isEmpty()) {
      var name = new X500Principal("CN=%s,OU=%s".formatted(stored.secret(), UUID.randomUUID()));
      return signed(stored, name, CertificateIssuer.newKeys(), now);
    }
    X509Certificate certificate = stored.chain("tls.crt").getFirst();
    return isDue(certificate, now)
        ? signed(
            stored,
            certificate.getSubjectX500Principal(),
            new KeyPair(certificate.getPublicKey(), stored.privateKey()),
            now)
        : new OperatorCa(stored, now);
  }

  private static OperatorCa signed(
      Certificates stored, X500Principal name, KeyPair keys, Instant now)
      throws GeneralSecurityException {
    String certificate =
        new CertificateIssuer(name, keys.getPrivate())
            .authority(
                new CertificateIssuer.Subject(
                    name, keys.getPublic(), now.minus(SKEW), now.plus(CA_VALIDITY)));
    return new OperatorCa(filled(stored, certificate, keys, certificate), now);
  }

  Certificates issue(Certificates stored, String commonName, List<String> hosts)
      throws GeneralSecurityException {
    return issue(stored, new X500Principal("CN=" + commonName), hosts);
  }

  /// Returns the stored certificate if this CA issued it for these hosts and it is not due.
  /// Otherwise issues a new one.
  Certificates issue(Certificates stored, X500Principal holder, List<String> hosts)
      throws GeneralSecurityException {
    X500Principal name = own.chain("tls.crt").getFirst().getSubjectX500Principal();
    if (stored.missing().isEmpty()) {
      X509Certificate leaf = stored.chain("tls.crt").getFirst();
      if (leaf.getIssuerX500Principal().equals(name)
          && leaf.getSubjectX500Principal().equals(holder)
          && !isDue(leaf, now)
          && names(leaf).equals(names(hosts))) {
        return stored.with("ca.crt", own.pem("tls.crt"));
      }
    }
    KeyPair keys = CertificateIssuer.newKeys();
    var issuer = new CertificateIssuer(name, own.privateKey());
    var subject =
        new CertificateIssuer.Subject(
            holder, keys.getPublic(), now.minus(SKEW), now.plus(CertificateObserver.LEAF_VALIDITY));
    return filled(stored, issuer.leaf(subject, hosts), keys, own.pem("tls.crt"));
  }

  private static Certificates filled(
      Certificates stored, String certificate, KeyPair keys, String authority) {
    return stored
        .with("tls.crt", certificate)
        .with("tls.key", Pem.text("PRIVATE KEY", keys.getPrivate().getEncoded()))
        .with("ca.crt", authority);
  }

  /// A certificate that is not valid yet is also due: it was issued by a clock that ran ahead.
  private static boolean isDue(X509Certificate certificate, Instant now) {
    Instant from = certificate.getNotBefore().toInstant();
    Instant until = certificate.getNotAfter().toInstant();
    return now.isBefore(from)
        || now.isAfter(until.minus(Duration.between(from, until).dividedBy(3)));
  }

  static Set<String> names(X509Certificate leaf) throws CertificateException {
    return names(
        Optional.ofNullable(leaf.getSubjectAlternativeNames()).stream()
            .flatMap(Collection::stream)
            .map(name -> String.valueOf(name.get(1)))
            .toList());
  }

  /// An IPv6 address has several spellings.
  private static Set<String> names(List<String> hosts) {
    return hosts.stream()
        .map(host ->
            InetAddresses.isInetAddress(host)
                ? InetAddresses.forString(host).getHostAddress()
                : host)
        .collect(Collectors.toSet());
  }
}
