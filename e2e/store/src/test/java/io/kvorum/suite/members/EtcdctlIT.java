package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Every command of etcdctl prints the same output for Kvorum and etcd: with one or three members,
/// with and without TLS, and with and without authentication.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("store")
@SharedJvm
final class EtcdctlIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final Path SCRIPTS =
      ProjectRoot.find().resolve("e2e/store/src/test/resources/etcdctl");

  @TempDir private Path directory;

  static Stream<ClusterSetup> settings() {
    return ClusterSetup.chosen(ClusterSetup.PLAINEST, ClusterSetup.SAFEST);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("settings")
  void everyCommand_printsWhatItPrintsOfEtcd(ClusterSetup setting) throws Exception {
    var differences = new ArrayList<String>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        var etcd =
            setting.direct().start(Product.ETCD, Files.createDirectory(directory.resolve("etcd")));
        var kvorum =
            setting.start(Product.KVORUM, Files.createDirectory(directory.resolve("kvorum")));
        var theirs = script(etcd, directory.resolve("etcd"));
        var ours = script(kvorum, directory.resolve("kvorum"))) {
      for (String line : lines(setting)) {
        var awaited = CompletableFuture.supplyAsync(() -> theirs.run(line), threads);
        String actual = ours.run(line);
        String expected = awaited.join();
        if (!actual.equals(expected)) {
          differences.add("$ " + line + "\n-- etcd\n" + expected + "-- kvorum\n" + actual);
        }
      }
      for (MemberProcess member : kvorum.members()) {
        httpIsServedBesideGrpc(member, kvorum);
      }
    }
    assertThat(differences).isEmpty();
  }

  /// The plainest setting does all that etcdctl can.
  private static List<String> lines(ClusterSetup setting) throws IOException {
    var lines = new ArrayList<>(lines("commands.txt"));
    if (setting.direct().equals(ClusterSetup.PLAINEST)) {
      lines.addAll(lines("variants.txt"));
    }
    return lines;
  }

  private static List<String> lines(String script) throws IOException {
    return EtcdctlScript.lines(Files.readString(SCRIPTS.resolve(script)));
  }

  /// Through a follower, if there is one: what it can't do itself it hands on.
  private static EtcdctlScript script(MemberCluster cluster, Path directory) {
    List<String> ids = EndpointStatusRows.status(cluster);
    int leader = ids.indexOf(EndpointStatusRows.leaders(cluster).getFirst());
    int asked = (leader + 1) % ids.size();
    return new EtcdctlScript(cluster.member(asked).endpoint(), cluster.endpoints(), cluster.flags())
        .name("DIR", directory.toString())
        .name("OTHER", ids.get(asked))
        .name("ADDRESS", cluster.member(asked).endpoint());
  }

  private static void httpIsServedBesideGrpc(MemberProcess member, MemberCluster cluster)
      throws IOException {
    var known = new ArrayList<String>();
    cluster
        .certificates()
        .ifPresent(certificates ->
            known.addAll(
                List.of(
                    "--cacert",
                    certificates.file("ca.crt"),
                    "--cert",
                    certificates.file("client.crt"),
                    "--key",
                    certificates.file("client.key"))));
    for (String option : List.of("--http1.1", "--no-alpn", "--silent")) {
      for (String page : List.of("/health \"health\":\"true\"", "/version \"etcdserver\":\"3.")) {
        String[] asked = page.split(" ", 2);
        Program.Result curl =
            Program.command("curl", "-sS", option, member.clientUrl() + asked[0])
                .with(known.toArray(String[]::new))
                .run(BOUND);
        assertThat(curl.errors()).isEmpty();
        assertThat(curl.output()).contains(asked[1]);
      }
    }
  }
}
