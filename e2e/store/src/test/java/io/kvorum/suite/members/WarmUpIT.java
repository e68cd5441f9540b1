package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member with `--warm-up` is ready late while warm members take a heavy load, but votes and
/// serves at once.
@Tag("store")
final class WarmUpIT {
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final String NEEDLESS = "no warm member has a heavy load";

  /// A busy machine may not reach the real threshold, which `ClientLoadTest` checks.
  private static final String ANY_LOAD_IS_HEAVY = "-Dkvorum.heavy-load=1";

  @TempDir private Path directory;

  @Test
  void follower_isHeldBackOnlyUnderLoad_andLeavesNoTrace() throws Exception {
    Path scratch = Files.createDirectory(directory.resolve("scratch"));
    String options = "-Xmx512m -Djava.io.tmpdir=" + scratch;
    try (var cluster = MemberCluster.plain(Product.KVORUM, directory, 3, false)) {
      cluster.members().forEach(member -> start(cluster, member, options, "1h"));
      for (MemberProcess member : cluster.members()) {
        member.awaitHealthy();
        assertThat(awaitEnd(member)).contains(NEEDLESS, "\"rounds\":0");
      }

      MemberProcess follower = cluster.member(2);
      try (var _ = new Readers(cluster.member(0).endpoint())) {
        restart(cluster, follower, options, "1m");
        assertThat(page(follower, "/readyz").body()).contains("[-]warmed_up failed");
        assertThat(awaitEnd(follower))
            .containsOnlyOnce("now serving peer/client/metrics")
            .containsPattern("the code is compiled|the time is over")
            .doesNotContain("TLS files", "\"rounds\":0");
        assertThat(page(follower, "/metrics").body())
            .containsPattern("current_revision 1\n")
            .containsPattern("etcd_server_healthcheck\\{name=\"warmed_up\",type=\"readyz\"} 1");

        restart(cluster, follower, options, "1h");
        assertThat(page(follower, "/readyz").body()).contains("[-]warmed_up failed");
      }
      assertThat(awaitEnd(follower)).contains(NEEDLESS);
      assertThat(scratch).isEmptyDirectory();
    }
  }

  @Test
  void memberWithLittleMemory_isReadyAtOnce_evenUnderLoad() throws Exception {
    try (var cluster = MemberCluster.plain(Product.KVORUM, directory, 3, false).start();
        var _ = new Readers(cluster.member(0).endpoint())) {
      restart(cluster, cluster.member(2), "-Xmx256m", "1h");

      assertThat(page(cluster.member(2), "/readyz").body()).doesNotContain("[-]warmed_up failed");
    }
  }

  /// Returns the member's log, once it is ready.
  private static String awaitEnd(MemberProcess member) throws IOException {
    member
        .program()
        .awaitWhileAlive(
            "the warm-up has ended",
            BOUND,
            () -> member.program().errors().contains("ended the warm-up"));
    assertThat(page(member, "/readyz").body()).doesNotContain("warmed_up");
    return member.program().errors();
  }

  private static void restart(
      MemberCluster cluster, MemberProcess member, String javaOptions, String limit) {
    member.program().terminate();
    assertThat(member.program().awaitExit(BOUND)).isZero();
    start(cluster, member, javaOptions, limit);
    member.awaitHealthy();
  }

  private static void start(
      MemberCluster cluster, MemberProcess member, String javaOptions, String limit) {
    member.start(
        member
            .launch()
            .environment("KVORUM_JAVA_OPTS", ANY_LOAD_IS_HEAVY + " " + javaOptions)
            .with(member.flags("--", true, cluster.initialCluster(), "new").toArray(String[]::new))
            .with("--warm-up=" + limit));
  }

  private static Http.Answer page(MemberProcess member, String path) throws IOException {
    return Http.get(member.clientUrl() + path);
  }
}
