package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Http;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.Releases;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The operator's Jobs run today's `ctl` on the volumes of members that may be one release older.
@Tag("store")
final class RestoreForLastReleaseIT {
  private static final Duration BOUND = Duration.ofMinutes(3);

  private final String address = Loopback.next(2379, 2380);
  private final String url = "http://" + address + ":2379";

  @TempDir private Path directory;

  @Test
  void memberOfTheLastRelease_opensWhatARecoveryAndARestoreHaveWritten() {
    try (Program survivor = oldMember("survivor")) {
      awaitHealth(survivor);
      ctl("put", "key", "kept", "--endpoints=" + url, "--command-timeout=1m");
      survivor.kill();
    }

    ctl("restore", "survivor", "--from-data-dir", "--save-to=archive", "--data-dir=recovered");
    ctl("restore", "archive", "--bump-revision=1000", "--mark-compacted", "--data-dir=restored");

    for (String data : new String[] {"recovered", "restored"}) {
      try (Program member = oldMember(data)) {
        awaitHealth(member);
        assertThat(ctl("get", "key", "--endpoints=" + url, "--command-timeout=1m"))
            .as(data)
            .isEqualTo("key\nkept\n");
      }
    }
  }

  @Test
  void formerDestination_stopsARestore_andStillServesTheLastRelease() {
    String endpoints = "--endpoints=" + url;
    try (Program member = oldMember("member")) {
      awaitHealth(member);
      ctl("put", "key", "old", endpoints, "--command-timeout=1m");
      ctl("backup", "old", "--delta", endpoints, "--command-timeout=1m");

      assertThat(
              ctl(
                  "backup",
                  "release",
                  "old",
                  "--continued-at=s3://new",
                  endpoints,
                  "--command-timeout=1m"))
          .contains("no longer keeps", "now stops");
      assertThat(
              Program.kvorum("ctl", "restore", "old", "--data-dir=a")
                  .in(directory)
                  .run(BOUND)
                  .errors())
          .contains("continue in s3://new");
      ctl("restore", "old", "--revision=2", "--data-dir=named");
      oldCtl("restore", "old", "--data-dir=by-last-release");

      oldCtl("backup", "old", "--keep-last=1", endpoints, "--command-timeout=1m");
      ctl("restore", "old", "--data-dir=after-the-return");
    }
  }

  private void oldCtl(String... arguments) {
    Program.Result result = Releases.last().kvorum("ctl").with(arguments).in(directory).run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
  }

  private Program oldMember(String data) {
    return Releases.last()
        .kvorum(
            "node",
            "--data-dir=" + data,
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--listen-peer-urls=http://" + address + ":2380")
        .in(directory)
        .start();
  }

  private void awaitHealth(Program member) {
    member.awaitWhileAlive("health", BOUND, () -> Http.get(url + "/health").status() == 200);
  }

  /// It acts as a release with a higher feature level, which must not get into what it writes.
  private String ctl(String... arguments) {
    Program.Result result =
        Program.kvorum("ctl")
            .with(arguments)
            .environment("KVORUM_JAVA_OPTS", Releases.NEXT_LEVEL_OPTION)
            .in(directory)
            .run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }
}
