package io.kvorum.testkit;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;

/// Creates test certificates with openssl in a directory: a CA named `ca`, and certificates that it
/// signs.
public final class Certificates {

  private static final Duration BOUND = Duration.ofMinutes(2);

  private final Path directory;

  public Certificates(Path directory) {
    this.directory = directory;
    authority("ca");
  }

  /// Creates another CA, which is not trusted.
  public void authority(String name) {
    openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", name + ".key");
    openssl(
        "req",
        "-x509",
        "-new",
        "-key",
        name + ".key",
        "-days",
        "30",
        "-subj",
        "/CN=" + name,
        "-addext",
        "basicConstraints=critical,CA:TRUE",
        "-out",
        name + ".crt");
  }

  /// Creates an expired copy of a CA's certificate.
  public void expire(String authority, String newName) throws Exception {
    Files.writeString(directory.resolve("ca.ext"), "basicConstraints=critical,CA:TRUE\n");
    openssl(
        "req",
        "-new",
        "-key",
        authority + ".key",
        "-subj",
        "/CN=" + authority,
        "-out",
        newName + ".csr");
    openssl(
        "x509",
        "-req",
        "-in",
        newName + ".csr",
        "-signkey",
        authority + ".key",
        "-days",
        "-1",
        "-extfile",
        "ca.ext",
        "-out",
        newName + ".crt");
  }

  /// A certificate `name.crt` with its key `name.key`, signed by the authority `ca`.
  public void issue(String name, String alternativeNames) throws Exception {
    issue(name, "ca", alternativeNames, "30");
  }

  public void issue(String name, String authority, String alternativeNames, String days)
      throws Exception {
    openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", name + ".key");
    sign(name, authority, alternativeNames, days);
  }

  /// Like `issue`, with an RSA key in the traditional PKCS #1 format.
  public void issueRsa(String name, String alternativeNames) throws Exception {
    openssl("genrsa", "-traditional", "-out", name + ".key", "2048");
    sign(name, "ca", alternativeNames, "30");
  }

  /// Like `issue`, with a key that `openssl genpkey` generates from these options.
  public void issueWithKey(String name, String alternativeNames, String options) throws Exception {
    openssl(("genpkey -out " + name + ".key " + options).split(" ", -1));
    sign(name, "ca", alternativeNames, "30");
  }

  /// Writes a copy of the key in PKCS #8 format.
  public void rewriteKey(String name, String newName) {
    openssl("pkcs8", "-topk8", "-nocrypt", "-in", name + ".key", "-out", newName + ".key");
  }

  /// Writes the CA's revocation list `revoked.crl`, with one certificate on it.
  public void revoke(String name) throws Exception {
    Files.writeString(directory.resolve("index.txt"), "");
    // A numbered list has version 2, which etcd requires.
    Files.writeString(directory.resolve("crlnumber"), "01\n");
    Files.writeString(
        directory.resolve("ca.cnf"),
        """
        [ca]
        default_ca = own
        [own]
        database = index.txt
        crlnumber = crlnumber
        default_md = sha256
        default_crl_days = 30
        """);
    openssl(
        "ca",
        "-config",
        "ca.cnf",
        "-keyfile",
        "ca.key",
        "-cert",
        "ca.crt",
        "-revoke",
        name + ".crt");
    openssl(
        "ca",
        "-config",
        "ca.cnf",
        "-keyfile",
        "ca.key",
        "-cert",
        "ca.crt",
        "-gencrl",
        "-out",
        "revoked.crl");
  }

  public String file(String name) {
    return directory.resolve(name).toString();
  }

  /// Like `issue`, without a common name.
  public void issueNameless(String name, String alternativeNames) throws Exception {
    issueAs(name, "/O=somebody", alternativeNames);
  }

  /// Like `issue`, with a subject in openssl's syntax.
  public void issueAs(String name, String subject, String alternativeNames) throws Exception {
    openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", name + ".key");
    sign(name, subject, "ca", alternativeNames, "30");
  }

  private void sign(String name, String authority, String alternativeNames, String days)
      throws Exception {
    sign(name, "/CN=" + name, authority, alternativeNames, days);
  }

  private void sign(
      String name, String subject, String authority, String alternativeNames, String days)
      throws Exception {
    Files.writeString(
        directory.resolve(name + ".ext"),
        "subjectAltName=" + alternativeNames + "\nextendedKeyUsage=serverAuth,clientAuth\n");
    openssl("req", "-new", "-key", name + ".key", "-subj", subject, "-out", name + ".csr");
    openssl(
        "x509",
        "-req",
        "-in",
        name + ".csr",
        "-CA",
        authority + ".crt",
        "-CAkey",
        authority + ".key",
        "-CAcreateserial",
        "-days",
        days,
        "-extfile",
        name + ".ext",
        "-out",
        name + ".crt");
  }

  /// Runs openssl in the directory; it must succeed.
  public void openssl(String... arguments) {
    List<String> command = new ArrayList<>(List.of("openssl"));
    command.addAll(List.of(arguments));
    Program.Result result = Program.command(command).in(directory).run(BOUND);
    if (result.exitCode() != 0) {
      throw new AssertionError(command + ": " + result.errors());
    }
  }

  /// Issues a certificate for an IP address, and returns a server's context with it. `NAME.p12`,
  /// whose password is the name, also serves a client as a trust store.
  public SSLContext serverContext(String name, String address) throws Exception {
    issue(name, "IP:" + address);
    openssl(
        "pkcs12 -export -in %1$s.crt -inkey %1$s.key -passout pass:%1$s -out %1$s.p12"
            .formatted(name)
            .split(" ", -1));
    char[] password = name.toCharArray();
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(KeyStore.getInstance(Path.of(file(name + ".p12")).toFile(), password), password);
    var context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }
}
