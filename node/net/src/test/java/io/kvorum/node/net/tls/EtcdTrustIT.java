package io.kvorum.node.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Seeds;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.random.RandomGenerator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Shows certificates to etcd: it must think of them what is thought here. Clients' go to a server
/// that trusts the authorities of all of them, servers' to `etcdctl`.
@Tag("store")
final class EtcdTrustIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  /// With it a handshake ends only when both sides have verified it.
  private static final String PROTOCOL = "TLSv1.2";

  /// What a certificate of a generated chain may be.
  private static final List<String> WORDS =
      List.of(
          "trusted",
          "hidden",
          "until=-1",
          "from=1",
          "v1",
          "basic=no",
          "basic=none",
          "basic=yes",
          "basic=0",
          "basic=1",
          "keyusage=sign",
          "keyusage=cert",
          "usages=server",
          "usages=client",
          "usages=any",
          "sign=SHA1",
          "sign=SHA512",
          "key=RSA2048",
          "called=c0",
          "by=c0",
          "critical=1.2.3.4",
          "names=DNS:a.example",
          "names=DNS:x.a.example,IP:10.1.2.3",
          "names=DNS:*.a.example",
          "permits=DNS:a.example",
          "permits=DNS:.a.example,IP:10.0.0.0/8",
          "excludes=DNS:x.a.example",
          "excludes=IP:10.1.0.0/16");

  @TempDir Path directory;

  @Test
  void etcd_verifiesAsWritten() throws Exception {
    List<String> lines = Files.readAllLines(Path.of("src/test/resources/golden/as-etcd.txt"));
    compare(lines.stream().filter(line -> line.matches("(client|server) .*")).toList());
  }

  @Test
  void etcd_verifiesGeneratedChainsAlike() {
    Seeds.forEach(
        1,
        random -> {
          var lines = new ArrayList<String>();
          for (int i = 0; i < 100; i++) {
            lines.add("client " + chain(random));
          }
          compare(lines);
        });
  }

  /// Up to four certificates with a few words each, the first of them trusted in most cases.
  private static String chain(RandomGenerator random) {
    var certificates = new ArrayList<String>();
    int length = random.nextInt(1, 5);
    for (int i = 0; i < length; i++) {
      var certificate = new StringBuilder("c" + i);
      if (i == 0 && random.nextInt(4) > 0) {
        certificate.append(" trusted");
      }
      while (random.nextInt(2) == 0) {
        certificate.append(' ').append(WORDS.get(random.nextInt(WORDS.size())));
      }
      certificates.add(certificate.toString());
    }
    return String.join(" ; ", certificates);
  }

  private void compare(List<String> lines) throws Exception {
    var all = new ArrayList<PresentedCertificates>();
    var authorities = new ArrayList<X509Certificate>();
    for (String line : lines) {
      PresentedCertificates one = PresentedCertificates.of(line, "chain " + all.size());
      all.add(one);
      authorities.addAll(one.chain().trusted());
    }
    var server = new Chain("ca trusted ; server names=IP:127.0.0.1", "");
    write("trusted.crt", authorities);
    write("server.crt", server.shown());
    Files.writeString(
        directory.resolve("server.key"), pem("PRIVATE KEY", server.key().getEncoded()));
    String address = Loopback.next(2379, 2380, 2381);
    var differences = new ArrayList<String>();
    try (Program etcd = etcd(address)) {
      Http.awaitOk(etcd, "http://" + address + ":2381/health", BOUND);
      for (PresentedCertificates one : all) {
        boolean taken =
            one.host() == null
                ? takesClient(address, one.chain())
                : takesServer(one.host(), one.chain());
        String ours = one.verification();
        if (taken != ours.equals(PresentedCertificates.TAKEN)) {
          differences.add(
              "%s: etcd: %s, here: %s".formatted(one.line(), taken ? "taken" : "rejected", ours));
        }
      }
    }
    assertThat(differences).isEmpty();
  }

  private Program etcd(String address) throws IOException {
    String client = "https://" + address + ":2379";
    String peer = "http://" + address + ":2380";
    return Program.command(
            "etcd", "--name=judge", "--data-dir=" + Files.createTempDirectory(directory, "data"))
        .with("--listen-client-urls=" + client, "--advertise-client-urls=" + client)
        .with("--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer)
        .with("--initial-cluster=judge=" + peer, "--client-cert-auth")
        .with("--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=trusted.crt")
        .with("--listen-metrics-urls=http://" + address + ":2381")
        .in(directory)
        .start();
  }

  private static boolean takesClient(String address, Chain chain) throws Exception {
    try (var socket = (SSLSocket) context(chain).getSocketFactory().createSocket(address, 2379)) {
      return shakesHands(socket);
    }
  }

  private boolean takesServer(String host, Chain chain) throws Exception {
    write("ca.crt", chain.trusted());
    try (var listener =
        (SSLServerSocket) context(chain).getServerSocketFactory().createServerSocket(0)) {
      Program.Launch get =
          Program.command("etcdctl", "get", "k", "--cacert=" + directory.resolve("ca.crt"))
              .with("--endpoints=https://" + host + ":" + listener.getLocalPort())
              .withLongTimeouts();
      try (Program _ = get.start();
          var socket = (SSLSocket) listener.accept()) {
        return shakesHands(socket);
      }
    }
  }

  private static boolean shakesHands(SSLSocket socket) throws IOException {
    socket.setSoTimeout((int) BOUND.toMillis());
    socket.setEnabledProtocols(new String[] {PROTOCOL});
    try {
      socket.startHandshake();
      return true;
    } catch (SSLException | SocketException rejected) {
      return false;
    }
  }

  private static SSLContext context(Chain chain) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {new FixedChainKeys(chain)},
        new TrustManager[] {Trust.anyCertificate(_ -> {})},
        new SecureRandom());
    return context;
  }

  /// Shows the chain, whoever the other side says it trusts.
  private static final class FixedChainKeys extends X509ExtendedKeyManager {
    private final Chain chain;

    FixedChainKeys(Chain chain) {
      this.chain = chain;
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {type};
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return "";
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[] {type};
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return "";
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return chain.shown().toArray(new X509Certificate[0]);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return chain.key();
    }
  }

  private void write(String name, List<X509Certificate> certificates) throws Exception {
    var text = new StringBuilder();
    for (X509Certificate certificate : certificates) {
      text.append(pem("CERTIFICATE", certificate.getEncoded()));
    }
    Files.writeString(directory.resolve(name), text);
  }

  private static String pem(String what, byte[] bytes) {
    String body = Base64.getMimeEncoder().encodeToString(bytes);
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(what, body, what);
  }
}
