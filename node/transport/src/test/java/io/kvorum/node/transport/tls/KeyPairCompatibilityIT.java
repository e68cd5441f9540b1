package io.kvorum.node.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.config.StartFailure;
import io.kvorum.node.config.TlsFiles;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Generates certificate and key files as tools and people write them. Each pair is used on both
/// sides of a connection: first by a real etcd and etcdctl, then by two members.
@Tag("store")
final class KeyPairCompatibilityIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final int VARIANTS = Effort.choose(50, 100);

  /// A handshake has fewer flights than this.
  private static final int MAX_FLIGHTS = 10;

  /// Each name is that of a key file and of its certificate request.
  private static final List<String> KEYS =
      List.of("rsa1024", "rsa2048", "pkcs1", "prime256v1", "secp384r1", "secp521r1", "ed25519");

  private static final List<String> EXTENSIONS =
      List.of(
          "",
          "keyUsage=keyEncipherment",
          "keyUsage=critical,keyEncipherment,dataEncipherment",
          "keyUsage=critical,keyAgreement",
          "keyUsage=nonRepudiation",
          "keyUsage=digitalSignature\nextendedKeyUsage=critical,serverAuth,clientAuth",
          "extendedKeyUsage=anyExtendedKeyUsage",
          "basicConstraints=CA:TRUE\nkeyUsage=keyCertSign",
          "nsCertType=server");

  /// The certificates behind the first one, which `middle` has signed.
  private static final List<String> CHAINS =
      List.of(
          "middle",
          "middle ca",
          "ca middle",
          "leaf middle",
          "middle middle",
          "stranger middle ca",
          "middle leaf ca stranger");

  private enum Layout {
    PLAIN,
    WINDOWS_LINE_ENDS,
    TEXT_BETWEEN_BLOCKS,
    BLANKS_AT_LINE_ENDS,
    NO_FINAL_LINE_END,
    KEY_AND_CERTIFICATES_TOGETHER,
    HEADERS_IN_BLOCKS
  }

  private record Variant(
      String key, String extensions, String chain, Layout layout, String version) {}

  @TempDir private Path directory;
  private Certificates certificates;

  @BeforeEach
  void createKeys() throws Exception {
    Program.needs("etcd", "etcdctl");
    certificates = new Certificates(directory);
    certificates.authority("stranger");
    openssl("req -new -key stranger.key -subj /CN=middle -out middle.csr");
    Files.writeString(directory.resolve("extensions"), "basicConstraints=critical,CA:TRUE\n");
    sign("middle.csr -CA ca.crt -CAkey ca.key -out middle.crt");
    openssl("genrsa -out rsa1024.key 1024");
    openssl("genrsa -out rsa2048.key 2048");
    openssl("rsa -in rsa2048.key -traditional -out pkcs1.key");
    for (String curve : List.of("prime256v1", "secp384r1", "secp521r1")) {
      openssl("ecparam -genkey -name %s -out %s.key".formatted(curve, curve));
    }
    openssl("genpkey -algorithm ed25519 -out ed25519.key");
    for (String key : KEYS) {
      openssl("req -new -subj /CN=leaf -key %s.key -out %s.csr".formatted(key, key));
    }
  }

  @Test
  void pairsThatWorkWithEtcd_workBetweenMembers() throws IOException {
    String address = Loopback.next(2379, 2380);
    write(new Variant("rsa2048", "", "middle", Layout.PLAIN, ""), address);
    try (Program etcd = etcd(address).start()) {
      etcd.awaitLine("ready to serve client requests", BOUND);
      var random = new SplittableRandom(1);
      var failures = new ArrayList<String>();
      for (int i = 0; i < VARIANTS; i++) {
        Variant variant = variant(random);
        write(variant, address);
        Program.Result put = etcdctl(address).run(BOUND);
        assertThat(put.output()).as("%s: %s", variant, put.errors()).isEqualTo("OK\n");
        handshakeFailures(variant, address).forEach(f -> failures.add(variant + ": " + f));
      }
      assertThat(failures).isEmpty();
    }
  }

  private static Variant variant(RandomGenerator random) {
    return new Variant(
        one(KEYS, random),
        one(EXTENSIONS, random),
        one(CHAINS, random),
        one(List.of(Layout.values()), random),
        one(List.of("TLS1.2", "TLS1.3"), random));
  }

  private static <T> T one(List<T> choices, RandomGenerator random) {
    return choices.get(random.nextInt(choices.size()));
  }

  private void write(Variant variant, String address) throws IOException {
    Files.writeString(
        directory.resolve("extensions"),
        "subjectAltName=IP:" + address + "\n" + variant.extensions() + "\n");
    sign(variant.key() + ".csr -CA middle.crt -CAkey stranger.key -out leaf.crt");
    var chain = new StringBuilder();
    for (String name : ("leaf " + variant.chain()).split(" ", -1)) {
      chain.append(Files.readString(directory.resolve(name + ".crt")));
    }
    String key = Files.readString(directory.resolve(variant.key() + ".key"));
    Files.writeString(directory.resolve("pair.crt"), lay(variant.layout(), chain.toString(), key));
    Files.writeString(directory.resolve("pair.key"), lay(variant.layout(), key, chain.toString()));
  }

  private static String lay(Layout layout, String text, String otherFile) {
    return switch (layout) {
      case PLAIN -> text;
      case WINDOWS_LINE_ENDS -> text.replace("\n", "\r\n");
      case TEXT_BETWEEN_BLOCKS -> text.replace("-----BEGIN", "Bag Attributes\n a-b: 1\n-----BEGIN");
      case BLANKS_AT_LINE_ENDS -> text.replace("\n", " \n");
      case NO_FINAL_LINE_END -> text.stripTrailing();
      case KEY_AND_CERTIFICATES_TOGETHER -> otherFile + text;
      case HEADERS_IN_BLOCKS -> text.replaceAll("(-----BEGIN .*\n)", "$1Issued-By: our CA\n\n");
    };
  }

  private Program.Launch etcd(String address) {
    String clients = "https://" + address + ":2379";
    return Program.command("etcd", "--listen-peer-urls=http://" + address + ":2380")
        .with("--listen-client-urls=" + clients, "--advertise-client-urls=" + clients)
        .with("--cert-file=pair.crt", "--key-file=pair.key", "--trusted-ca-file=ca.crt")
        .in(directory);
  }

  private Program.Launch etcdctl(String address) {
    return Program.command("etcdctl", "put", "a", "b", "--endpoints=https://" + address + ":2379")
        .withLongTimeouts()
        .with("--cert=pair.crt", "--key=pair.key", "--cacert=ca.crt")
        .in(directory);
  }

  private List<String> handshakeFailures(Variant variant, String address) {
    var factory =
        new TlsContextFactory(
            "--peer-",
            new TlsFiles(
                certificates.file("pair.crt"),
                certificates.file("pair.key"),
                "",
                "",
                certificates.file("ca.crt"),
                true,
                "",
                List.of(),
                List.of(),
                List.of(),
                variant.version(),
                variant.version(),
                0));
    try {
      return handshake(
          factory.dialling().context().newHandler(ByteBufAllocator.DEFAULT, address, 2380),
          factory.acceptingPeers().context().newHandler(ByteBufAllocator.DEFAULT));
    } catch (StartFailure rejection) {
      return List.of(rejection.toString());
    }
  }

  private static List<String> handshake(SslHandler client, SslHandler server) {
    client.setHandshakeTimeoutMillis(0);
    server.setHandshakeTimeoutMillis(0);
    var dialling = new EmbeddedChannel(client);
    var accepting = new EmbeddedChannel(server);
    for (int i = 0; i < MAX_FLIGHTS; i++) {
      deliver(dialling, accepting);
      deliver(accepting, dialling);
    }
    return Stream.of(client.handshakeFuture(), server.handshakeFuture())
        .filter(handshake -> !handshake.isSuccess())
        .map(handshake -> String.valueOf(handshake.cause()))
        .toList();
  }

  private static void deliver(EmbeddedChannel from, EmbeddedChannel to) {
    for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
      to.pipeline().fireChannelRead(bytes).fireChannelReadComplete();
    }
  }

  private void sign(String arguments) {
    openssl("x509 -req -CAcreateserial -days 2 -extfile extensions -in " + arguments);
  }

  private void openssl(String arguments) {
    certificates.openssl(arguments.split(" ", -1));
  }
}
