package io.kvorum.node.transport.tls;

import static io.kvorum.node.config.StartFailure.configuration;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.TlsFiles;
import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.node.net.tls.Pem;
import io.kvorum.node.net.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/// A self-signed certificate and key (`--auto-tls`, `--peer-auto-tls`). They provide encryption but
/// no authentication. They are stored in the data directory, so they survive a restart.
final class SelfSigned {

  private static final String CERTIFICATE = "cert.pem";
  private static final String KEY = "key.pem";

  private SelfSigned() {}

  /// Returns the TLS files with the self-signed pair in the directory. It generates a new pair
  /// unless a valid one exists.
  ///
  /// @param hosts the names and addresses in the certificate
  static TlsFiles within(Path directory, TlsFiles files, List<String> hosts) {
    Path certificate = directory.resolve(CERTIFICATE);
    Path key = directory.resolve(KEY);
    try {
      if (!isUsable(certificate, key)) {
        create(directory, hosts, files.selfSignedYears());
      }
    } catch (IOException | GeneralSecurityException e) {
      throw configuration("cannot generate a certificate in " + directory + ": " + e.getMessage());
    }
    return files.withPair(certificate.toString(), key.toString());
  }

  private static boolean isUsable(Path certificate, Path key) {
    return Files.exists(certificate)
        && Files.exists(key)
        && PemFile.read("--auto-tls", certificate.toString(), StartFailure::configuration)
            .certificates()
            .getFirst()
            .getNotAfter()
            .toInstant()
            .isAfter(Instant.now());
  }

  private static void create(Path directory, List<String> hosts, int years)
      throws IOException, GeneralSecurityException {
    Files.createDirectories(
        directory,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    NativeCrypto.prefer();
    KeyPair pair = CertificateIssuer.newKeys();
    var name = new X500Principal("O=kvorum");
    ZonedDateTime now = ZonedDateTime.now(ZoneOffset.UTC);
    var subject =
        new CertificateIssuer.Subject(
            name,
            pair.getPublic(),
            now.minusMinutes(1).toInstant(),
            now.plusYears(years).toInstant());
    String certificate = new CertificateIssuer(name, pair.getPrivate()).leaf(subject, hosts);
    // Write the key first: a certificate without its key would look like a damaged pair.
    Path key = directory.resolve(KEY);
    Files.deleteIfExists(directory.resolve(CERTIFICATE));
    Files.deleteIfExists(key);
    Files.createFile(
        key, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(key, Pem.text("PRIVATE KEY", pair.getPrivate().getEncoded()));
    Files.writeString(directory.resolve(CERTIFICATE), certificate);
  }
}
