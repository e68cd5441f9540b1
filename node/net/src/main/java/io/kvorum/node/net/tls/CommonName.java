package io.kvorum.node.net.tls;

import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// The common name (CN) in a certificate. If the subject has several, the last one counts, as in
/// etcd: a certificate must name the same user in both.
public final class CommonName {

  private CommonName() {}

  /// Returns the common name of the peer's certificate. It is empty if there is no name, no
  /// certificate or no TLS.
  public static String of(@Nullable SSLSession session) {
    if (session == null) {
      return "";
    }
    try {
      Certificate leaf = session.getPeerCertificates()[0];
      return leaf instanceof X509Certificate x509 ? of(x509) : "";
    } catch (SSLPeerUnverifiedException noCertificate) {
      return "";
    }
  }

  /// The common name of a certificate's subject; empty if there is none.
  public static String of(X509Certificate certificate) {
    return of(certificate.getSubjectX500Principal());
  }

  /// Whether the subject has a CN attribute, even one that is ambiguous here. etcd may still read a
  /// user's name from it.
  public static boolean isIn(X500Principal subject) {
    try {
      return new LdapName(subject.getName())
          .getRdns().stream()
              .map(part -> part.toAttributes().get("CN"))
              .anyMatch(names -> names != null && (names.size() > 1 || !names.contains("")));
    } catch (NamingException | IllegalArgumentException unreadable) {
      return true;
    }
  }

  static String of(X500Principal subject) {
    try {
      for (Rdn part : new LdapName(subject.getName()).getRdns().reversed()) {
        Attribute names = part.toAttributes().get("CN");
        if (names != null) {
          // The names in one RDN are unordered, so none of them is the last.
          return names.size() == 1 && names.get() instanceof String name ? name : "";
        }
      }
      return "";
    } catch (NamingException | IllegalArgumentException unreadable) {
      return "";
    }
  }
}
