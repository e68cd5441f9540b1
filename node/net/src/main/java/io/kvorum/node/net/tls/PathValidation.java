package io.kvorum.node.net.tls;

import java.io.IOException;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.bouncycastle.asn1.x509.GeneralName;
import org.jspecify.annotations.Nullable;

/// Validates a path by the JDK's PKIX validator, and adds the checks that Go makes and PKIX leaves
/// out. Above all, PKIX does not look at the anchor: the CA that a path ends in.
///
/// A CA with name constraints is treated as the anchor of the certificates below it. PKIX would
/// take their common names for hosts, and so reject users' certificates.
///
/// @param path the leaf, then each certificate's issuer; the last one is trusted
/// @param time when the certificates must be valid
record PathValidation(List<X509Certificate> path, KeyPurpose purpose, Instant time) {

  /// The key usage bit `keyCertSign`.
  private static final int SIGNS_CERTIFICATES = 5;

  private static final String ANY_PURPOSE = "2.5.29.37.0";
  private static final String NAME_CONSTRAINTS = "2.5.29.30";
  private static final String RSASSA_PSS = "1.2.840.113549.1.1.10";

  private static final Set<Integer> CONSTRAINED_NAMES =
      Set.of(
          GeneralName.dNSName,
          GeneralName.iPAddress,
          GeneralName.rfc822Name,
          GeneralName.uniformResourceIdentifier);

  private static final Set<String> PROVING_HASHES = Set.of("SHA-256", "SHA-384", "SHA-512");
  private static final Set<String> PROOFS =
      Set.of(
          "SHA256withRSA",
          "SHA384withRSA",
          "SHA512withRSA",
          "SHA256withECDSA",
          "SHA384withECDSA",
          "SHA512withECDSA",
          "Ed25519");

  /// Returns which certificate is invalid and why, or null if the path is valid.
  @Nullable String rejection() {
    int validated = 0;
    for (int i = 0; i < path.size(); i++) {
      X509Certificate certificate = path.get(i);
      // PKIX cannot read a nameless certificate, so it gets the checks of an anchor instead.
      boolean nameless = NamelessCertificates.includes(certificate);
      boolean anchor =
          nameless || i == path.size() - 1 || (i > 0 && hasNameConstraints(certificate));
      String flaw = problemAt(i);
      if (flaw == null && anchor) {
        flaw = problemAsAnchor(i);
      }
      if (flaw != null) {
        return certificate.getSubjectX500Principal() + " " + flaw;
      }
      if (anchor) {
        String rejection = rejectionByPkix(path.subList(validated, i), certificate);
        if (rejection != null) {
          return rejection;
        }
        validated = nameless ? i + 1 : i;
      }
    }
    return null;
  }

  private @Nullable String rejectionByPkix(List<X509Certificate> below, X509Certificate anchor) {
    try {
      var trusted = new TrustAnchor(anchor.getSubjectX500Principal(), anchor.getPublicKey(), null);
      var parameters = new PKIXParameters(Set.of(trusted));
      parameters.setDate(Date.from(time));
      parameters.setRevocationEnabled(false);
      parameters.setPolicyQualifiersRejected(false);
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(below), parameters);
      return null;
    } catch (CertPathValidatorException e) {
      X509Certificate invalid = e.getIndex() < 0 ? anchor : below.get(e.getIndex());
      return invalid.getSubjectX500Principal()
          + " "
          + Objects.requireNonNullElse(problemWithDates(invalid), "is invalid: " + e.getMessage());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has PKIX", e);
    }
  }

  /// Checks what PKIX allows anywhere in a path, and Go does not: other purposes, SHA-1, and
  /// intermediates that pass a limit of the path's length by having their issuer's name.
  private @Nullable String problemAt(int index) {
    X509Certificate certificate = path.get(index);
    boolean trusted = index == path.size() - 1;
    if (!allowsPurpose(certificate)) {
      return "has extended key usages without " + purpose.usage;
    }
    if (!trusted && !isProof(certificate)) {
      return "is signed with " + certificate.getSigAlgName() + ", which is insecure";
    }
    // Version 1 has no basic constraints. It counts as a CA if it is trusted.
    int allowedBelow = certificate.getBasicConstraints();
    if (allowedBelow >= index - 1 || (trusted && certificate.getVersion() < 3)) {
      return null;
    }
    return allowedBelow < 0
        ? "is not a CA, but has signed another certificate"
        : "allows only %d intermediate CAs below it (pathlen)".formatted(allowedBelow);
  }

  private @Nullable String problemAsAnchor(int index) {
    X509Certificate anchor = path.get(index);
    boolean[] keyUsage = anchor.getKeyUsage();
    if (anchor.hasUnsupportedCriticalExtension()) {
      return "has an unknown critical extension";
    }
    if (index > 0 && keyUsage != null && !keyUsage[SIGNS_CERTIFICATES]) {
      return "has a key usage without keyCertSign, but has signed another certificate";
    }
    for (X509Certificate below : path.subList(0, index)) {
      if (hasNameConstraints(anchor) && !allowsNames(anchor, below)) {
        return "has name constraints that exclude the names of " + below.getSubjectX500Principal();
      }
    }
    return problemWithDates(anchor);
  }

  private @Nullable String problemWithDates(X509Certificate certificate) {
    Instant from = certificate.getNotBefore().toInstant();
    Instant until = certificate.getNotAfter().toInstant();
    if (time.isAfter(until)) {
      return "expired at " + until;
    }
    return time.isBefore(from) ? "is valid only from " + from : null;
  }

  private boolean allowsPurpose(X509Certificate certificate) {
    try {
      List<String> usages = certificate.getExtendedKeyUsage();
      return usages == null || usages.contains(purpose.objectId) || usages.contains(ANY_PURPOSE);
    } catch (CertificateParsingException unreadable) {
      return false;
    }
  }

  private static boolean hasNameConstraints(X509Certificate authority) {
    return authority.getExtensionValue(NAME_CONSTRAINTS) != null;
  }

  /// Whether the leaf's subject and a certificate's alternative names satisfy a CA's constraints.
  private boolean allowsNames(X509Certificate authority, X509Certificate certificate) {
    try {
      byte[] constraints = authority.getExtensionValue(NAME_CONSTRAINTS);
      Collection<List<?>> all =
          Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of());
      for (Integer type : CONSTRAINED_NAMES) {
        List<String> names =
            all.stream()
                .filter(name -> name.getFirst().equals(type))
                .map(name -> String.valueOf(name.get(1)))
                .toList();
        if (!Subtrees.of(constraints, type).allowsAll(names)) {
          return false;
        }
      }
      var selector = new X509CertSelector();
      selector.addPathToName(
          GeneralName.directoryName, path.getFirst().getSubjectX500Principal().getEncoded());
      return selector.match(authority);
    } catch (CertificateParsingException
        | IOException
        | IndexOutOfBoundsException
        | IllegalArgumentException unreadable) {
      return false;
    }
  }

  /// Whether a certificate's signature algorithm is still considered secure.
  private static boolean isProof(X509Certificate certificate) {
    if (!certificate.getSigAlgOID().equals(RSASSA_PSS)) {
      // Bouncy Castle, which parses nameless certificates, writes the names in upper case.
      return PROOFS.stream().anyMatch(certificate.getSigAlgName()::equalsIgnoreCase);
    }
    try {
      var parameters = AlgorithmParameters.getInstance("RSASSA-PSS");
      parameters.init(certificate.getSigAlgParams());
      return PROVING_HASHES.contains(
          parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm());
    } catch (GeneralSecurityException | IOException unreadable) {
      return false;
    }
  }
}
