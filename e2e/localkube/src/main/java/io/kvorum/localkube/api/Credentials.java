package io.kvorum.localkube.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.json.Json;
import io.kvorum.node.net.tls.CertificateIssuer;
import io.kvorum.node.net.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;

/// The certificate files of one local Kubernetes.
///
/// The control plane, its store, the kubelet and the administrator are all the same user of the
/// machine, so they share one certificate. It keeps the machine's other users out. Pods get tokens
/// with the permissions of their service accounts.
public record Credentials(Path directory) {

  private static final String NAME = "kvorum";
  private static final Duration LIFETIME = Duration.ofDays(3650);

  /// Covers a clock that is set back.
  private static final Duration BACKDATED = Duration.ofDays(1);

  public Path authority() {
    return directory.resolve("ca.crt");
  }

  public Path certificate() {
    return directory.resolve("admin.crt");
  }

  public Path key() {
    return directory.resolve("admin.key");
  }

  /// Creates the files for servers at this address, unless they exist.
  public void issueIfAbsent(String address) throws IOException {
    if (Files.exists(key())) {
      return;
    }
    try {
      KeyPair signing = CertificateIssuer.newKeys();
      KeyPair keys = CertificateIssuer.newKeys();
      var issuer = new CertificateIssuer(new X500Principal("CN=localkube"), signing.getPrivate());
      var admin = new X500Principal("CN=kubernetes-admin,O=system:masters");
      write(authority(), issuer.authority(subject(issuer.name(), signing.getPublic())));
      write(certificate(), issuer.leaf(subject(admin, keys.getPublic()), List.of(address)));
      write(key(), Pem.text("PRIVATE KEY", keys.getPrivate().getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create the certificates in " + directory + ": " + e, e);
    }
  }

  private static CertificateIssuer.Subject subject(X500Principal name, PublicKey key) {
    Instant now = Instant.now();
    return new CertificateIssuer.Subject(name, key, now.minus(BACKDATED), now.plus(LIFETIME));
  }

  /// TLS for a client or a server that shows the certificate and trusts only its authority.
  public SSLContext tls() throws IOException {
    try {
      var password = new char[0];
      KeyStore own = emptyStore();
      own.setKeyEntry(NAME, Pem.privateKey(Pem.read(key())), password, read(certificate()));
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(own, password);
      KeyStore trusted = emptyStore();
      trusted.setCertificateEntry(NAME, read(authority())[0]);
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the certificates in " + directory + ": " + e, e);
    }
  }

  /// PKCS12 would spend time on deriving a key from the empty password.
  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  private static Certificate[] read(Path file) throws GeneralSecurityException, IOException {
    return Pem.certificates(Pem.read(file)).toArray(Certificate[]::new);
  }

  /// Writes the administrator's kubeconfig.
  public void writeKubeconfig(Path file, String server) throws IOException {
    ObjectNode user = Json.object();
    user.put("client-certificate", certificate().toString()).put("client-key", key().toString());
    writeKubeconfig(file, server, "default", user);
  }

  void writeKubeconfig(Path file, String server, String namespace, ObjectNode user)
      throws IOException {
    ObjectNode config = Json.object();
    config.put("apiVersion", "v1").put("kind", "Config").put("current-context", NAME);
    entry(config, "clusters")
        .putObject("cluster")
        .put("server", server)
        .put("certificate-authority", authority().toString());
    entry(config, "contexts")
        .putObject("context")
        .put("cluster", NAME)
        .put("user", NAME)
        .put("namespace", namespace);
    entry(config, "users").set("user", user);
    write(file, config.toPrettyString());
  }

  private static ObjectNode entry(ObjectNode config, String list) {
    return config.putArray(list).addObject().put("name", NAME);
  }

  /// Atomically writes a file that only its owner can read.
  private static void write(Path file, String text) throws IOException {
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(fresh);
    Files.createFile(
        fresh, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.move(Files.writeString(fresh, text), file, StandardCopyOption.ATOMIC_MOVE);
  }
}
