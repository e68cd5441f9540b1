package io.kvorum.node.net.tls;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// The role that a certificate depends on. The certificate names its user only while that role
/// exists, so deleting the role revokes it for all later users with that name.
public final class CertificateRole {
  public static final String PREFIX = "kvorum:certificate:";

  /// A false match can only deny access.
  private static final Pattern IN_SUBJECT = Pattern.compile(",UID=(" + PREFIX + "[^,]+)");

  private CertificateRole() {}

  /// Neither name may have a character that needs an escape.
  public static X500Principal subject(String username, String role) {
    return new X500Principal("CN=%s,UID=%s".formatted(username, role));
  }

  /// That of the peer's certificate; empty if there is none.
  public static String of(@Nullable SSLSession session) {
    try {
      return session == null ? "" : in(session.getPeerPrincipal().getName());
    } catch (SSLPeerUnverifiedException noCertificate) {
      return "";
    }
  }

  static String in(String subject) {
    Matcher role = IN_SUBJECT.matcher(subject);
    return role.find() ? role.group(1) : "";
  }
}
