package io.kvorum.suite.faults;

import static io.kvorum.suite.faults.FaultyCluster.BOUND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.kvorum.suite.history.SteadyGoClient;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A member's wall clock jumps by days, through libfaketime. Its monotonic clock goes on.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
final class ClockJumpIT {
  private static final String ROOT = "--user=root:secret";

  @Test
  void jumps_leaveLeasesTokensHistoryAndLeaderAlone(@TempDir Path directory) throws IOException {
    Program.needs("faketime");
    try (var cluster = new FaultyCluster(directory, 3)) {
      for (int i = 0; i < cluster.size(); i++) {
        Files.writeString(clock(cluster.member(i)), "+0");
      }
      MemberProcess leader = cluster.launching(ClockJumpIT::withFakeClock).start().leader();
      MemberProcess follower = cluster.follower();
      ctl(leader, "user", "add", "root:secret");
      ctl(leader, "auth", "enable");
      try (var client = new SteadyGoClient(follower.endpoint(), ROOT, "--ttl=10")) {
        for (MemberProcess member : List.of(follower, leader)) {
          jump(member, 2, leader);
          jump(member, -2, leader);
        }
        assertThat(client.finish()).contains("failed calls: 0 ");
      }
      assertThat(metrics(follower))
          .doesNotContainPattern("Unauthenticated.* [1-9]")
          .contains("etcd_server_leader_changes_seen_total 1\n");
      ctl(leader, "get", "key", "--rev=1");
      assertThat(leader.program().errors() + follower.program().errors())
          .doesNotContain("is degraded");
    }
  }

  /// A short lease must still expire.
  private static void jump(MemberProcess member, int days, MemberProcess leader)
      throws IOException {
    String lease = ctl(leader, "lease", "grant", "5").split(" ", -1)[1];
    Files.writeString(clock(member), "%+dd".formatted(days));
    Pacing.pause(Duration.ofSeconds(5));
    Await.until(
        "the lease expires",
        BOUND,
        Duration.ofSeconds(1),
        () -> !ctl(leader, "lease", "list").contains(lease));
    assertThat(loggedTime(member))
        .isCloseTo(Instant.now().plus(Duration.ofDays(days)), within(BOUND));
  }

  /// The time of the line that a wrong password causes.
  private static Instant loggedTime(MemberProcess member) {
    int known = member.program().errors().length();
    var _ =
        Program.command(
                "etcdctl", "--endpoints=" + member.endpoint(), "--user=root:wrong", "get", "key")
            .run(BOUND);
    Await.until("it logs", BOUND, () -> member.program().errors().length() > known);
    return Instant.parse(member.program().errors().replaceFirst("(?s).*\"ts\":\"(.*?)\".*", "$1"));
  }

  private static Program.Launch withFakeClock(MemberProcess member, Program.Launch launch) {
    return launch
        .environment("LD_PRELOAD", library())
        .environment("FAKETIME_TIMESTAMP_FILE", clock(member).toString())
        .environment("FAKETIME_CACHE_DURATION", "1")
        .environment("FAKETIME_DONT_FAKE_MONOTONIC", "1")
        // That workaround makes the JVM's timed waits spin.
        .environment("FAKETIME_FORCE_MONOTONIC_FIX", "0")
        .with("--auto-compaction-mode=periodic", "--auto-compaction-retention=2m");
  }

  /// It lies beside the program, which may be unpacked anywhere. The loader fills in `$LIB`.
  private static String library() {
    String program = Program.command("sh", "-c", "command -v faketime").run(BOUND).output().strip();
    return program.replace("bin/faketime", "$LIB/faketime/libfaketimeMT.so.1");
  }

  private static Path clock(MemberProcess member) {
    return Path.of(member.dataDirectory() + ".clock");
  }

  private static String metrics(MemberProcess member) throws IOException {
    return Http.get("http://" + member.endpoint() + "/metrics").body();
  }

  private static String ctl(MemberProcess member, String... words) {
    Program.Result result =
        Program.command("etcdctl", "--endpoints=" + member.endpoint(), ROOT).with(words).run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }
}
