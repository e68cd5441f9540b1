package io.kvorum.node.net.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.PSSParameterSpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Searches for a path from a certificate to a trusted one, through the presented chain.
///
/// Every certificate in the path, including the trusted one, must be valid now and allow the leaf's
/// purpose. Each issuer must be allowed to sign the certificates below it. A trusted certificate
/// needs no issuer.
///
/// There may be several paths if CAs share a name or are cross-signed. One valid path is enough.
final class CertPathSearch {

  /// Far more than real chains need. It bounds the work that a malicious chain can cause.
  private static final int MAX_SIGNATURE_CHECKS = 100;

  private static final int MIN_RSA_BITS = 1_024;

  /// The key usage bit `keyCertSign`.
  private static final int SIGNS_CERTIFICATES = 5;

  private static final String ANY_PURPOSE = "2.5.29.37.0";
  private static final String NAME_CONSTRAINTS = "2.5.29.30";
  private static final int DIRECTORY_NAME = 4;

  private static final int HOST_NAME = 2;

  /// The name types of email addresses, URIs and IP addresses.
  private static final Set<Object> CONSTRAINED_NAMES = Set.of(1, 6, 7);

  private static final int ASCII_TEXT = 0x16;
  private static final int LENGTH_OF_ONE_BYTE = 0x81;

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

  private final Set<X509Certificate> trusted;
  private final List<X509Certificate> shown;
  private final KeyPurpose purpose;
  private final Instant now = Instant.now();
  private int signatureChecks;

  /// @param shown the leaf certificate, followed by possible intermediates
  CertPathSearch(Set<X509Certificate> trusted, List<X509Certificate> shown, KeyPurpose purpose) {
    this.trusted = trusted;
    this.shown = shown;
    this.purpose = purpose;
  }

  /// @throws CertificateException naming the invalid certificate and the reason
  void require() throws CertificateException {
    String refusal = refusal(List.of(shown.getFirst()));
    if (refusal != null) {
      throw new CertificateException(refusal);
    }
  }

  /// Returns why the path cannot be extended to a trusted certificate, or null if it can.
  private @Nullable String refusal(List<X509Certificate> path) {
    X509Certificate last = path.getLast();
    String flaw = problemWith(last);
    if (flaw == null && path.size() > 1) {
      flaw = problemAsCa(last, path.subList(0, path.size() - 1));
    }
    if (flaw == null && trusted.contains(last)) {
      return null;
    }
    if (flaw == null && !isProof(last)) {
      flaw = "is signed with " + last.getSigAlgName() + ", which is insecure";
    }
    return flaw == null ? refusalAbove(path) : last.getSubjectX500Principal() + " " + flaw;
  }

  private @Nullable String refusalAbove(List<X509Certificate> path) {
    X509Certificate last = path.getLast();
    String first = null;
    for (Collection<X509Certificate> issuers : List.of(trusted, shown)) {
      for (X509Certificate issuer : issuers) {
        if (!path.contains(issuer) && hasSigned(issuer, last)) {
          var longer = new ArrayList<>(path);
          longer.add(issuer);
          String refusal = refusal(longer);
          if (refusal == null) {
            return null;
          }
          first = first == null ? refusal : first;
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

  /// Returns a certificate's defect that is independent of its position in the path, or null.
  private @Nullable String problemWith(X509Certificate certificate) {
    if (now.isAfter(certificate.getNotAfter().toInstant())) {
      return "expired at " + certificate.getNotAfter().toInstant();
    }
    if (now.isBefore(certificate.getNotBefore().toInstant())) {
      return "is valid only from " + certificate.getNotBefore().toInstant();
    }
    if (certificate.getPublicKey() instanceof RSAPublicKey rsa
        && rsa.getModulus().bitLength() < MIN_RSA_BITS) {
      return "has an RSA key of only " + rsa.getModulus().bitLength() + " bits";
    }
    if (certificate.hasUnsupportedCriticalExtension()) {
      return "has an unknown critical extension";
    }
    return allowsPurpose(certificate) ? null : "has extended key usages without " + purpose.usage;
  }

  private boolean allowsPurpose(X509Certificate certificate) {
    try {
      List<String> usages = certificate.getExtendedKeyUsage();
      return usages == null || usages.contains(purpose.objectId) || usages.contains(ANY_PURPOSE);
    } catch (CertificateParsingException unreadable) {
      return false;
    }
  }

  /// Returns why a certificate cannot be the CA of those below it, or null.
  private @Nullable String problemAsCa(X509Certificate authority, List<X509Certificate> below) {
    // Version 1 has no basic constraints. It counts as a CA if it is trusted.
    boolean old = authority.getVersion() < 3 && trusted.contains(authority);
    if (!old && authority.getBasicConstraints() < 0) {
      return "is not a CA, but has signed another certificate";
    }
    if (!old && authority.getBasicConstraints() < below.size() - 1) {
      return "allows only %d intermediate CAs below it (pathlen)"
          .formatted(authority.getBasicConstraints());
    }
    boolean[] keyUsage = authority.getKeyUsage();
    if (keyUsage != null && !keyUsage[SIGNS_CERTIFICATES]) {
      return "has a key usage without keyCertSign, but has signed another certificate";
    }
    X509Certificate first = below.getFirst();
    return satisfiesNameConstraints(authority, first)
        ? null
        : "has name constraints that exclude the names of " + first.getSubjectX500Principal();
  }

  /// Whether a certificate's names satisfy a CA's name constraints. As in etcd, the CA's own
  /// alternative names must satisfy them too.
  private static boolean satisfiesNameConstraints(
      X509Certificate authority, X509Certificate certificate) {
    if (authority.getExtensionValue(NAME_CONSTRAINTS) == null) {
      return true;
    }
    try {
      var names = new ArrayList<List<?>>();
      names.add(List.of(DIRECTORY_NAME, certificate.getSubjectX500Principal().getEncoded()));
      names.addAll(alternativeNames(certificate));
      names.addAll(alternativeNames(authority));
      var selector = new X509CertSelector();
      selector.setPathToNames(names);
      return selector.match(authority);
    } catch (CertificateParsingException | IOException | IndexOutOfBoundsException unreadable) {
      // The JDK throws on an empty constraint.
      return false;
    }
  }

  private static List<List<?>> alternativeNames(X509Certificate certificate)
      throws CertificateParsingException {
    Collection<List<?>> all = certificate.getSubjectAlternativeNames();
    var names = new ArrayList<List<?>>();
    for (List<?> name : all == null ? List.<List<?>>of() : all) {
      if (name.getFirst().equals(HOST_NAME)) {
        names.add(List.of(HOST_NAME, encoded(String.valueOf(name.get(1)))));
      } else if (CONSTRAINED_NAMES.contains(name.getFirst())) {
        names.add(name);
      }
    }
    return names;
  }

  /// Encodes a host name in DER, because the JDK rejects `*` and `_` in the string form.
  private static byte[] encoded(String host) {
    byte[] text = host.getBytes(StandardCharsets.ISO_8859_1);
    var encoded = new ByteArrayOutputStream();
    encoded.write(ASCII_TEXT);
    if (text.length > Byte.MAX_VALUE) {
      encoded.write(LENGTH_OF_ONE_BYTE);
    }
    encoded.write(text.length);
    encoded.writeBytes(text);
    return encoded.toByteArray();
  }

  /// Whether a certificate's signature algorithm is still considered secure.
  private static boolean isProof(X509Certificate certificate) {
    if (!certificate.getSigAlgName().equals("RSASSA-PSS")) {
      return PROOFS.contains(certificate.getSigAlgName());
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
