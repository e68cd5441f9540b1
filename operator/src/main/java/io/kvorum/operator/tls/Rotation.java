package io.kvorum.operator.tls;

import io.kvorum.node.net.tls.Pem;
import io.kvorum.operator.store.MemberEndpoint.Certificates;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;

/// The next step of a certificate rotation: first members trust both CAs, then they get the new
/// certificate, then the old CA is removed. A kubelet may take minutes to deliver a Secret, so each
/// step waits for proof that the previous one has arrived.
///
/// @param bundle the bundle's next content
/// @param waiting what the rotation then waits for; empty when the bundle equals its source
record Rotation(Certificates bundle, String waiting) {

  /// Checks of the running members. Each method returns the members that do not pass yet.
  interface Evidence {

    List<String> notAccepting(Certificates next) throws GeneralSecurityException;

    List<String> notShowing(Certificates next) throws GeneralSecurityException;
  }

  /// Both the bundle and the source must be usable.
  static Rotation next(Certificates bundle, Certificates source, Evidence members)
      throws GeneralSecurityException {
    List<X509Certificate> trusted = bundle.chain("ca.crt");
    List<X509Certificate> wanted = source.chain("ca.crt");
    if (!trusted.containsAll(wanted)) {
      var both = new StringBuilder();
      for (X509Certificate each :
          Stream.concat(trusted.stream(), wanted.stream()).distinct().toList()) {
        both.append(Pem.text("CERTIFICATE", each.getEncoded()));
      }
      return new Rotation(
          bundle.with("ca.crt", both.toString()), "distributing the new CA to the members");
    }
    if (!bundle.pem("tls.crt").equals(source.pem("tls.crt"))) {
      // A renewal under the same CA does not wait. Otherwise one unreachable member could let all
      // certificates expire.
      boolean sameAuthority =
          trusted.stream()
              .allMatch(each ->
                  CertificateCheck.isTrustAnchorOf(each, bundle)
                      == CertificateCheck.isTrustAnchorOf(each, source));
      List<String> behind = sameAuthority ? List.of() : members.notAccepting(source);
      return behind.isEmpty()
          ? new Rotation(
              bundle.with("tls.crt", source.pem("tls.crt")).with("tls.key", source.pem("tls.key")),
              "distributing the new certificate to the members")
          : waitingFor(bundle, behind, "trust the new CA");
    }
    List<String> behind = wanted.containsAll(trusted) ? List.of() : members.notShowing(source);
    return behind.isEmpty()
        ? new Rotation(new Certificates(bundle.secret(), source.pems()), "")
        : waitingFor(bundle, behind, "present the new certificate");
  }

  private static Rotation waitingFor(Certificates bundle, List<String> members, String what) {
    return new Rotation(
        bundle, "waiting for Pods %s to %s".formatted(String.join(", ", members), what));
  }
}
