package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A connection ends with the CA or the revocation list that has admitted it, and no other does.
@Timeout(600)
@Tag("store")
@SharedJvm
final class WithdrawnTrustIT {

  private static final Duration BOUND = Duration.ofMinutes(1);
  private static final String CLOSING = "no longer trusted";

  @TempDir private Path directory;

  @Test
  void watches_endWithTheirTrust_andAnUnreadableFileEndsNone() throws Exception {
    var certificates = new Certificates(directory);
    certificates.authority("old");
    certificates.issue("former", "old", "IP:127.0.0.1", "30");
    for (String name : List.of("lost", "unused")) {
      certificates.issue(name, "IP:127.0.0.1");
    }
    certificates.revoke("unused");
    Path bundle = trust("bundle", "old", "ca");
    Path list = directory.resolve("revoked.crl");
    try (var cluster = MemberCluster.withTls(Product.KVORUM, directory, 1, certificates, false)) {
      cluster.start("--trusted-ca-file=" + bundle, "--client-crl-file=" + list);
      Program member = cluster.member(0).program();
      try (Program former = watch(cluster, "former");
          Program lost = watch(cluster, "lost");
          Program sound = watch(cluster, "client")) {
        awaitEvent(cluster, "first", former, lost, sound);

        Files.delete(list);
        trust("bundle", "ca");
        member.awaitLine("unknown authority", BOUND);
        assertThat(closings(member)).singleElement().asString().contains("CN=former");

        Files.writeString(bundle, "");
        certificates.revoke("lost");
        Await.until("a second connection is closed", BOUND, () -> closings(member).size() > 1);

        awaitEvent(cluster, "second", sound);
        assertThat(former.output() + lost.output()).doesNotContain("second");
        assertThat(closings(member)).hasSize(2).last().asString().contains("is revoked");
      }
    }
  }

  /// Only one member drops the old CA, so the other closes nothing itself.
  @Test
  void peers_areClosedInBothDirections_andComeBackWithNewCertificates() throws Exception {
    var certificates = new Certificates(directory);
    certificates.authority("next");
    try (var cluster = MemberCluster.withTls(Product.KVORUM, directory, 2, certificates, false)) {
      for (MemberProcess member : cluster.members()) {
        Path bundle = trust(member.name() + "-bundle", "ca", "next");
        member.start(
            cluster.initialCluster(),
            "new",
            "--peer-trusted-ca-file=" + bundle,
            "--trusted-ca-file=" + trust("clients", "ca", "next"));
      }
      cluster.members().forEach(MemberProcess::awaitHealthy);
      for (MemberProcess member : cluster.members()) {
        certificates.issue(member.name(), "next", "IP:127.0.0.1,IP:" + member.address(), "30");
        member.program().awaitLine("reloaded the TLS files", BOUND);
      }
      assertThat(cluster.logTails()).doesNotContain(CLOSING);

      trust(cluster.member(0).name() + "-bundle", "next");
      Program first = cluster.member(0).program();
      String dialled = cluster.member(1).address() + ":" + MemberProcess.PEER_PORT;
      Await.until(
          "the connections to the peer and from it are closed",
          BOUND,
          () ->
              closings(first).stream().anyMatch(line -> line.contains(dialled))
                  && closings(first).stream().anyMatch(line -> !line.contains(dialled)));

      trust("ca", "ca", "next");
      Await.until(
          "a write succeeds", BOUND, () -> cluster.etcdctl("put", "a", "b").exitCode() == 0);
    }
  }

  /// Writes a file with these CAs.
  private Path trust(String file, String... authorities) throws Exception {
    var text = new StringBuilder();
    for (String authority : authorities) {
      text.append(Files.readString(directory.resolve(authority + ".crt")));
    }
    return Files.writeString(directory.resolve(file + ".crt"), text);
  }

  private static Program watch(MemberCluster cluster, String certificate) {
    cluster.identify(certificate);
    return cluster.command("watch", "key", "--rev=1").start();
  }

  private static void awaitEvent(MemberCluster cluster, String value, Program... watches) {
    cluster.succeed("put", "key", value);
    for (Program watch : watches) {
      watch.awaitLine(value, BOUND);
    }
  }

  private static List<String> closings(Program member) {
    return member.errors().lines().filter(line -> line.contains(CLOSING)).toList();
  }
}
