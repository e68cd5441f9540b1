package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three members that generate their own client and peer certificates.
@Timeout(600)
@Tag("store")
final class AutoTlsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @Test
  void membersWithoutCertificates_makeTheirOwn() {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 3)) {
      String initial = secure(cluster.initialCluster());
      for (MemberProcess member : cluster.members()) {
        List<String> flags =
            member.flags("--", true, initial, "new").stream().map(AutoTlsIT::secure).toList();
        member.start(
            member
                .launch()
                .with(flags.toArray(String[]::new))
                .with("--auto-tls", "--peer-auto-tls"));
      }
      String endpoint = secure(cluster.member(0).clientUrl());
      Await.until(
          "a put through the others",
          BOUND,
          () -> etcdctl(endpoint, "put", "a", "b").equals("OK\n"));
      String last = secure(cluster.member(2).clientUrl());
      // Two of three take the put; the third may have yet to begin.
      Await.until(
          "the last member has it", BOUND, () -> etcdctl(last, "get", "a").equals("a\nb\n"));
      for (MemberProcess member : cluster.members()) {
        for (String plane : List.of("client", "peer")) {
          assertThat(member.dataDirectory().resolve("fixtures/" + plane + "/cert.pem"))
              .matches(Files::isRegularFile);
        }
      }
    }
  }

  /// Bouncy Castle's provider has 500 classes, in a signed jar that no AOT cache may hold.
  @Test
  void startWithTls_doesNotLoadBouncyCastlesProvider() throws IOException {
    Path classes = directory.resolve("classes");
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      MemberProcess member = cluster.member(0);
      Stream<String> flags = member.flags("--", true, cluster.initialCluster(), "new").stream();
      member.start(
          member
              .launch()
              .environment("JDK_JAVA_OPTIONS", "-Xlog:class+load:file=" + classes)
              .with(flags.map(AutoTlsIT::secure).toArray(String[]::new))
              .with("--auto-tls", "--peer-auto-tls"));
      String endpoint = secure(member.clientUrl());
      Await.until("a put", BOUND, () -> etcdctl(endpoint, "put", "a", "b").equals("OK\n"));
    }
    assertThat(Files.readAllLines(classes))
        .anyMatch(line -> line.contains(" io.netty.handler.ssl.SslHandler "))
        .filteredOn(line -> line.contains(".BouncyCastleProvider "))
        .isEmpty();
  }

  /// As while a cluster changes to TLS: one member is dialled by it already, the other not yet.
  @Test
  void peerPortWithBothSchemes_takesEither() {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 2)) {
      String changed = cluster.member(0).peerUrl();
      String initial = cluster.initialCluster().replace(changed, secure(changed));
      for (MemberProcess member : cluster.members()) {
        String own = member.peerUrl();
        member.start(
            member
                .launch()
                .with(member.flags("--", true, initial, "new").toArray(String[]::new))
                .with(
                    "--peer-auto-tls",
                    "--listen-peer-urls=" + own + "," + secure(own),
                    "--initial-advertise-peer-urls=" + own.replace(changed, secure(changed))));
      }
      Await.until(
          "a put, which takes both",
          BOUND,
          () ->
              Program.command("etcdctl", "--endpoints=" + cluster.member(0).clientUrl())
                  .with("put", "a", "b")
                  .run(BOUND)
                  .output()
                  .equals("OK\n"));
    }
  }

  private static String secure(String text) {
    return text.replace("http://", "https://");
  }

  private static String etcdctl(String endpoint, String... arguments) {
    return Program.command(
            "etcdctl",
            "--endpoints=" + endpoint,
            "--insecure-transport=false",
            "--insecure-skip-tls-verify",
            "--command-timeout=5s")
        .with(arguments)
        .run(BOUND)
        .output();
  }
}
