package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Http;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member with `--warm-up` is ready late, but votes and serves at once.
@Tag("store")
final class WarmUpIT {
  private static final Duration BOUND = Duration.ofMinutes(3);

  @TempDir private Path directory;

  @Test
  void follower_isNotReadyUntilItIsWarm_andLeavesNoTrace() throws IOException {
    Path scratch = Files.createDirectory(directory.resolve("scratch"));
    try (var cluster = MemberCluster.plain(Product.KVORUM, directory, 2, false)) {
      start(cluster, "-Xmx512m -Djava.io.tmpdir=" + scratch, "1m");

      assertThat(List.of(page(cluster.member(0), "/readyz"), page(cluster.member(1), "/readyz")))
          .satisfiesExactlyInAnyOrder(
              leader -> assertThat(leader.status()).isEqualTo(200),
              follower -> assertThat(follower.body()).contains("[-]warmed_up failed"));

      for (MemberProcess member : cluster.members()) {
        member
            .program()
            .awaitWhileAlive(
                "the warm-up has ended",
                BOUND,
                () -> member.program().errors().contains("ended the warm-up"));
        assertThat(page(member, "/readyz").status()).isEqualTo(200);
        assertThat(page(member, "/metrics").body()).containsPattern("current_revision 1\n");
        assertThat(member.program().errors())
            .containsOnlyOnce("now serving peer/client/metrics")
            .containsPattern("the code is compiled|the time is over")
            .doesNotContain("TLS files", "\"rounds\":0");
      }
      assertThat(scratch).isEmptyDirectory();
    }
  }

  @Test
  void memberWithLittleMemory_isReadyAtOnce() throws IOException {
    try (var cluster = MemberCluster.plain(Product.KVORUM, directory, 2, false)) {
      start(cluster, "-Xmx256m", "1h");
      for (MemberProcess member : cluster.members()) {
        assertThat(page(member, "/readyz").body()).doesNotContain("[-]warmed_up failed");
      }
    }
  }

  private static void start(MemberCluster cluster, String javaOptions, String limit) {
    for (MemberProcess member : cluster.members()) {
      member.start(
          member
              .launch()
              .environment("KVORUM_JAVA_OPTS", javaOptions)
              .with(
                  member.flags("--", true, cluster.initialCluster(), "new").toArray(String[]::new))
              .with("--warm-up=" + limit));
    }
    // Two members have no quorum without each other.
    cluster.members().forEach(MemberProcess::awaitHealthy);
  }

  private static Http.Answer page(MemberProcess member, String path) throws IOException {
    return Http.get(member.clientUrl() + path);
  }
}
