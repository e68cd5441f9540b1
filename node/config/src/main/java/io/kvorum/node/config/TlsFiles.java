package io.kvorum.node.config;

import java.util.List;

/// The TLS files and rules for clients or for peers. An empty path means that the file is not set.
///
/// @param certificate presented by listeners
/// @param dialCertificate presented when dialling; if empty, `certificate` is used
/// @param requireClientCertificate whether clients must present a certificate
/// @param revocations the certificate revocation list
/// @param cipherSuites empty for the JVM's defaults
/// @param maxVersion empty for the highest supported
/// @param selfSignedYears the validity of a self-signed certificate; 0 disables auto TLS
public record TlsFiles(
    String certificate,
    String key,
    String dialCertificate,
    String dialKey,
    String authorities,
    boolean requireClientCertificate,
    String revocations,
    List<String> allowedCommonNames,
    List<String> allowedHostnames,
    List<String> cipherSuites,
    String minVersion,
    String maxVersion,
    int selfSignedYears) {

  public TlsFiles {
    allowedCommonNames = List.copyOf(allowedCommonNames);
    allowedHostnames = List.copyOf(allowedHostnames);
    cipherSuites = List.copyOf(cipherSuites);
  }

  /// Whether the member generates a self-signed certificate.
  public boolean isSelfSigned() {
    return selfSignedYears > 0;
  }

  /// Returns a copy with this certificate and key.
  public TlsFiles withPair(String newCertificate, String newKey) {
    return new TlsFiles(
        newCertificate,
        newKey,
        dialCertificate,
        dialKey,
        authorities,
        requireClientCertificate,
        revocations,
        allowedCommonNames,
        allowedHostnames,
        cipherSuites,
        minVersion,
        maxVersion,
        selfSignedYears);
  }

  /// Returns a copy for dialling another member's client port. The allowed names are those of
  /// clients, so they do not apply. Without a CA for clients, that of the peers is trusted.
  public TlsFiles towardsMembers(TlsFiles peers) {
    return new TlsFiles(
        certificate,
        key,
        dialCertificate,
        dialKey,
        authorities.isEmpty() && !isSelfSigned() ? peers.authorities : authorities,
        false,
        revocations,
        List.of(),
        List.of(),
        cipherSuites,
        minVersion,
        maxVersion,
        selfSignedYears);
  }

  /// Whether there is a certificate and key for listeners.
  public boolean canListen() {
    return !certificate.isEmpty() && !key.isEmpty();
  }

  /// Rejects contradictory TLS versions and cipher suites.
  ///
  /// @param suitesFlag the flag that sets the cipher suites
  void requireConsistent(String suitesFlag) {
    if (maxVersion.equals("TLS1.2") && minVersion.equals("TLS1.3")) {
      throw StartFailure.configuration(
          "--tls-min-version=TLS1.3 is above --tls-max-version=TLS1.2");
    }
    if (!cipherSuites.isEmpty() && minVersion.equals("TLS1.3")) {
      throw StartFailure.configuration(
          suitesFlag
              + " cannot be used with --tls-min-version=TLS1.3: remove it, or set"
              + " --tls-min-version=TLS1.2");
    }
  }

  /// Rejects a certificate without its key, and a key without its certificate.
  static void requireBoth(String certificate, String certificateFlag, String key, String keyFlag) {
    if (certificate.isEmpty() != key.isEmpty()) {
      String set = certificate.isEmpty() ? keyFlag : certificateFlag;
      String missing = certificate.isEmpty() ? certificateFlag : keyFlag;
      throw StartFailure.configuration(
          "--" + set + " is set and --" + missing + " is not: set both or neither");
    }
  }
}
