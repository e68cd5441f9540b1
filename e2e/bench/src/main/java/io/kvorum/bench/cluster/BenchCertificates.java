package io.kvorum.bench.cluster;

import io.kvorum.bench.load.SecurityOptions;
import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.node.net.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/// The certificates of one cluster: a new CA signs one for the members and one for the clients.
/// Both ends of every connection verify the other.
final class BenchCertificates {

  private static final Duration VALIDITY = Duration.ofDays(30);
  private static final String CA = "ca";
  private static final String MEMBER = "member";
  private static final String CLIENT = "client";

  private final Path directory;

  /// Writes the files into a directory.
  BenchCertificates(Path directory) {
    this.directory = directory;
    try {
      KeyPair keys = CertificateIssuer.newKeys();
      CertificateIssuer.Subject authority = subject(CA, keys);
      var issuer = new CertificateIssuer(authority.name(), keys.getPrivate());
      Files.writeString(certificate(CA), issuer.authority(authority));
      issue(issuer, MEMBER, List.of("127.0.0.1"));
      issue(issuer, CLIENT, List.of());
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot write certificates to " + directory + ": " + e, e);
    }
  }

  private void issue(CertificateIssuer issuer, String name, List<String> hosts)
      throws GeneralSecurityException, IOException {
    KeyPair keys = CertificateIssuer.newKeys();
    Files.writeString(certificate(name), issuer.leaf(subject(name, keys), hosts));
    Files.writeString(key(name), Pem.text("PRIVATE KEY", keys.getPrivate().getEncoded()));
  }

  private static CertificateIssuer.Subject subject(String name, KeyPair keys) {
    Instant now = Instant.now();
    return new CertificateIssuer.Subject(
        new X500Principal("CN=" + name), keys.getPublic(), now.minus(VALIDITY), now.plus(VALIDITY));
  }

  List<String> memberFlags() {
    return List.of(
        "--cert-file=" + certificate(MEMBER),
        "--key-file=" + key(MEMBER),
        "--trusted-ca-file=" + certificate(CA),
        "--client-cert-auth",
        "--peer-cert-file=" + certificate(MEMBER),
        "--peer-key-file=" + key(MEMBER),
        "--peer-trusted-ca-file=" + certificate(CA),
        "--peer-client-cert-auth");
  }

  List<String> etcdctlFlags() {
    return List.of(
        "--cacert=" + certificate(CA), "--cert=" + certificate(CLIENT), "--key=" + key(CLIENT));
  }

  SecurityOptions client() {
    return SecurityOptions.ofFiles(certificate(CA), certificate(CLIENT), key(CLIENT));
  }

  private Path certificate(String name) {
    return directory.resolve(name + ".crt");
  }

  private Path key(String name) {
    return directory.resolve(name + ".key");
  }
}
