package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What scripts that were written for etcd rely on: its words in the log, its exit codes, and that
/// a new member waits for its cluster.
@Timeout(600)
@Tag("store")
final class StartScriptsIT {

  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String NEW_TOKEN = "--initial-cluster-token=second";

  @TempDir private Path directory;

  @Test
  void cluster_isRebuiltOnItsAddresses_oneMemberAfterTheOther() throws IOException {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 3).start()) {
      cluster.succeed("put", "key", "old");

      MemberProcess first = rebuild(cluster, 0);
      first.program().awaitLine("cluster ID mismatch", BOUND);
      // It has recorded nothing, so a mistyped token can be corrected.
      assertThat(first.dataDirectory().resolve("member/IDENTITY")).doesNotExist();

      rebuild(cluster, 1).awaitHealthy();
      first.awaitHealthy();
      assertThat(cluster.succeedAt(first.endpoint(), "get", "key")).isEmpty();
      MemberProcess old = cluster.member(2);
      old.program().awaitLine("\"error\":\"cluster ID mismatch\"", BOUND);
      old.program().awaitLine("request cluster ID mismatch", BOUND);
      assertThat(cluster.succeedAt(old.endpoint(), "get", "key", "--consistency=s"))
          .isEqualTo("key\nold\n");

      rebuild(cluster, 2).awaitHealthy();
      assertThat(cluster.succeedAt(old.endpoint(), "get", "key")).isEmpty();
    }
  }

  private MemberProcess rebuild(MemberCluster cluster, int index) throws IOException {
    MemberProcess member = cluster.member(index);
    member.close();
    Files.move(member.dataDirectory(), directory.resolve("old" + index));
    member.start(cluster.initialCluster(), "new", NEW_TOKEN);
    return member;
  }

  @Test
  void memberThatWasRemovedWhileItWasDown_saysSo_andExitsWith0() {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 3).start()) {
      MemberProcess member = cluster.member(2);
      member.program().awaitLine("established TCP streaming connection with remote peer", BOUND);
      member.program().terminate();
      assertThat(member.program().awaitExit(BOUND)).isZero();
      String others = cluster.member(0).endpoint();
      String id =
          cluster
              .succeedAt(others, "member", "list")
              .lines()
              .filter(line -> line.contains(member.name()))
              .findFirst()
              .orElseThrow()
              .split(",", 2)[0];
      cluster.succeedAt(others, "member", "remove", id);

      // First its peers tell it, then its directory does.
      for (int start = 0; start < 2; start++) {
        member.start(cluster.initialCluster(), "existing");
        assertThat(member.program().awaitExit(BOUND)).isZero();
        assertThat(member.program().errors())
            .contains("the member has been permanently removed from the cluster")
            .doesNotContain("fatal");
      }
    }
  }

  @Test
  void failedStart_endsWithTheLevelFatal() {
    for (String flag :
        new String[] {
          "--initial-cluster-state=existing", "--listen-client-urls=https://127.0.0.1:1"
        }) {
      Program.Result result = Product.KVORUM.member().in(directory).with(flag).run(BOUND);
      assertThat(result.exitCode()).isEqualTo(1);
      assertThat(result.errors().lines()).last().asString().startsWith("{\"level\":\"fatal\"");
    }
  }
}
