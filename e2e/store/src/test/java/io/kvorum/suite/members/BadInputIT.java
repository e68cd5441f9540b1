package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A member rejects invalid startup input with a one-line message and the documented exit code.
@Timeout(600)
@Tag("store")
final class BadInputIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private Path directory;

  private MemberProcess member(String name) {
    return new MemberProcess(Product.KVORUM, name, directory);
  }

  private static String self(MemberProcess member) {
    return member.name() + "=" + member.peerUrl();
  }

  /// Runs the member until it has refused to start.
  private static void assertRejected(
      MemberProcess member, Program.Launch launch, int exitCode, String text) {
    member.start(launch);
    try (member) {
      int actual = member.program().awaitExit(BOUND);
      String all = member.program().output() + member.program().errors();
      assertThat(actual).as(all).isEqualTo(exitCode);
      assertOneLine(all, text);
    }
  }

  private static void assertOneLine(String output, String text) {
    assertThat(output.lines().filter(line -> line.contains(text)))
        .as("one line with \"%s\" in:\n%s", text, output)
        .hasSize(1);
    assertThat(output).doesNotContain("\\tat ", "\tat ");
  }

  private static Program.Launch alone(MemberProcess member, String... more) {
    return member
        .launch()
        .with(member.flags("--", true, self(member), "new").toArray(String[]::new))
        .with(more);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "--no-such-flag | 2 | flag provided but not defined: -no-such-flag",
        "stray | 1 | 'stray' is not a valid flag",
        "--name | 1 | flag needs an argument: -name",
        "--heartbeat-interval=fast | 1 | invalid value \\\"fast\\\" for --heartbeat-interval",
        "--listen-client-urls=ftp://127.0.0.1:2379 | 1 | --listen-client-urls",
        "--listen-client-urls=http://127.0.0.1 | 1 | --listen-client-urls",
        "--initial-cluster-state=old | 1 | --initial-cluster-state",
        "--initial-cluster=nonsense | 1 | --initial-cluster",
        "--max-txn-ops=many | 1 | --max-txn-ops",
        "--config-file=/nonexistent.yaml | 1 | /nonexistent.yaml",
      })
  void wrongFlags_getOneLineAndAnExitCode(String flag, int exitCode, String text) {
    Program.Result result = Product.KVORUM.member().in(directory).with(flag.strip()).run(BOUND);
    assertThat(result.exitCode()).isEqualTo(exitCode);
    assertOneLine(result.output() + result.errors(), text);
  }

  @Test
  void dataInUse_isRejected() {
    MemberProcess holder = member("holder");
    try (holder) {
      holder.start(self(holder), "new");
      holder.awaitHealthy();
      MemberProcess second = member("second");
      assertRejected(
          second,
          alone(second, "--data-dir=" + holder.dataDirectory()),
          1,
          "is in use by process " + holder.program().pid());
    }
  }

  @Test
  void dataOfOthers_isRejected() throws IOException {
    MemberProcess member = member("member");
    try (member) {
      member.start(self(member), "new");
      member.awaitHealthy();
    }
    assertRejected(
        member,
        alone(member, "--expect-cluster-id=1234"),
        1,
        "does not match --expect-cluster-id=1234");

    String three = "member=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3";
    for (String state : new String[] {"new", "existing"}) {
      assertRejected(
          member,
          alone(member, "--initial-cluster=" + three, "--initial-cluster-state=" + state),
          1,
          "this member would take writes alone");
    }

    Path format = member.dataDirectory().resolve("member/FORMAT");
    String known = Files.readString(format);
    Files.writeString(format, "99\n");
    assertRejected(
        member, alone(member), 68, "has format 99, but this version supports formats up to");
    Files.writeString(format, known);

    Path identity = member.dataDirectory().resolve("member/IDENTITY");
    byte[] bytes = Files.readAllBytes(identity);
    bytes[bytes.length / 2] ^= 1;
    Files.write(identity, bytes);
    assertRejected(member, alone(member), 67, identity + " is damaged");
  }

  /// The state of a killed member lags behind its log.
  @Test
  void loneMember_startsWithAListOfSeveral_afterItsUrlWasUpdated() {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1).start()) {
      MemberProcess member = cluster.member(0);
      String id = cluster.succeed("member", "list").split(",", -1)[0];
      String moved = member.peerUrl() + "0";
      cluster.succeed("member", "update", id, "--peer-urls=" + moved);
      member.program().kill();
      member.start(member.name() + "=" + moved + ",next=http://127.0.0.1:1", "new");
      member.awaitHealthy();
      assertThat(cluster.succeed("member", "list")).contains(moved);
    }
  }

  @Test
  void dataOfEtcd_isRejected() throws IOException {
    MemberProcess member = member("member");
    Files.createDirectories(member.dataDirectory().resolve("member/wal"));
    assertRejected(member, alone(member), 1, "contains etcd's data");
  }

  @Test
  void lostIdentity_isTold() throws Exception {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 3).start()) {
      cluster.succeed("put", "k", "v");
      MemberProcess member = cluster.member(2);
      member.program().kill();
      Path lost = directory.resolve("lost");
      Files.move(member.dataDirectory(), lost);
      Program.Launch launch =
          member
              .launch()
              .with(
                  member
                      .flags("--", true, cluster.initialCluster(), "existing")
                      .toArray(String[]::new));
      member.start(launch);
      assertThat(member.program().awaitExit(BOUND)).as(member.program().errors()).isEqualTo(64);
      assertOneLine(member.program().errors(), "has already been bootstrapped in cluster");
    }
  }

  @Test
  void missingLog_isTold() throws IOException {
    MemberProcess member = member("member");
    try (member) {
      member.start(self(member), "new");
      member.awaitHealthy();
    }
    Path state = member.dataDirectory().resolve("member/state");
    Files.move(state, directory.resolve("state-moved-away"));
    assertRejected(member, alone(member), 67, "this member's state database is missing");
  }

  /// Native code comes in files: a member that is killed again and again must not leave them
  /// behind.
  @Test
  void temporaryDirectory_isLeftEmpty_andMustTakeFiles() throws IOException {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    MemberProcess member = member("member");
    try (member) {
      member.start(withTemporary(alone(member), temporary));
      member.awaitHealthy();
      member.program().kill();
    }
    try (Stream<Path> left = Files.list(temporary)) {
      assertThat(left).isEmpty();
    }
    Path file = Files.createFile(directory.resolve("file"));
    assertRejected(
        member, withTemporary(alone(member), file), 69, "the temporary directory, " + file);
  }

  /// Without the native code that stands beside the jars.
  private static Program.Launch withTemporary(Program.Launch launch, Path directory) {
    return launch.environment(
        "KVORUM_JAVA_OPTS", "-Djava.library.path=/none -Djava.io.tmpdir=" + directory);
  }
}
