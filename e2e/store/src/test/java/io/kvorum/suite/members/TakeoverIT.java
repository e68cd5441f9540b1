package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Data directories that etcd's own programs have made, and our `etcdutl`.
@Timeout(600)
@Tag("store")
final class TakeoverIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @Test
  void restoredDirectories_areTakenOver_andKept() throws IOException {
    Path backup = backupOfEtcd();
    Path log = directory.resolve("log");
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 2)) {
      MemberProcess first = cluster.member(0);
      MemberProcess second = cluster.member(1);
      restoreWithEtcd(backup, cluster, first);
      Backup.restore(
          second, Product.OLD_ETCD, cluster.initialCluster(), backup, "--wal-dir=" + log);
      byte[] database = Files.readAllBytes(first.dataDirectory().resolve("member/snap/db"));

      for (int start = 0; start < 2; start++) {
        // As in etcd, the directory names the members and the flags do not.
        first.start(first.name() + "=" + first.peerUrl(), "new");
        second.start(cluster.initialCluster(), "existing", "--wal-dir=" + log);
        cluster.members().forEach(MemberProcess::awaitHealthy);
        assertThat(cluster.succeedAt(second.endpoint(), "get", "key"))
            .isEqualTo("key\n" + start + "\n");
        cluster.succeed("put", "key", "1");
      }
      assertThat(cluster.succeed("member", "list").lines()).hasSize(2);
      assertThat(first.dataDirectory().resolve("member.etcd/snap/db")).hasBinaryContent(database);
      assertThat(log).isDirectoryContaining("glob:**.wal");
    }
  }

  /// Each tool skips the revisions in its own way. A member that joins learns the origin too.
  @Test
  void oneBackup_formsOneCluster_whicheverToolRestoresAndBumpsIt() {
    Path backup = backupOfEtcd();
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 2)) {
      String[] bump = {"--bump-revision=1000", "--mark-compacted"};
      Backup.restore(cluster.member(0), Product.ETCD, cluster.initialCluster(), backup, bump);
      Backup.restore(cluster.member(1), Product.KVORUM, cluster.initialCluster(), backup, bump);
      cluster.start("--strict-reconfig-check=false");

      MemberProcess joiner = cluster.newMember("joiner");
      cluster.succeedAt(
          cluster.member(0).endpoint(),
          "member",
          "add",
          "joiner",
          "--peer-urls=" + joiner.peerUrl());
      for (int start = 0; start < 2; start++) {
        joiner.start(cluster.initialCluster(), "existing");
        joiner.awaitHealthy();
      }
      for (MemberProcess member : cluster.members()) {
        assertThat(cluster.succeedAt(member.endpoint(), "get", "key", "-w=json"))
            .contains("\"revision\":1002,");
        assertThat(member.program().errors()).doesNotContain("hold different data");
      }
    }
  }

  @Test
  void interruptedTakeover_isRepeatedOrFinished() throws IOException {
    Path backup = backupOfEtcd();
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      MemberProcess member = cluster.member(0);
      Path data = member.dataDirectory();
      restoreWithEtcd(backup, cluster, member);
      Files.createDirectories(data.resolve("takeover/member/state/unfinished"));
      assertThat(cluster.start().succeed("get", "key")).isEqualTo("key\n0\n");
      member.close();

      // As between the two renames.
      Files.move(
          data.resolve("member"),
          Files.createDirectory(data.resolve("takeover")).resolve("member"));
      Files.createDirectory(data.resolve(".touch"));
      assertEtcdFails(data, ".touch");
      assertThat(cluster.start().succeed("get", "key")).isEqualTo("key\n0\n");
      member.close();
      assertThat(data.toFile().list()).containsExactlyInAnyOrder("member", "member.etcd");
      assertEtcdFails(data, "member/snap");

      // The original is never read again: it is older than what clients have seen.
      Files.move(data.resolve("member"), directory.resolve("deleted"));
      assertThat(cluster.start().succeed("get", "key")).isEmpty();
    }
  }

  @Test
  void directoryThatEtcdHasRunOn_isRejected_evenAfterARestore() {
    Path backup = backupOfEtcd();
    try (var etcd = new MemberCluster(Product.ETCD, directory, 1);
        var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      restoreWithEtcd(backup, etcd, etcd.member(0));
      etcd.start().member(0).close();
      MemberProcess member = cluster.member(0);
      for (Path data : new Path[] {member.dataDirectory(), directory.resolve("etcd/infra0")}) {
        member.start(cluster.initialCluster(), "new", "--data-dir=" + data);
        assertThat(member.program().awaitExit(BOUND)).isEqualTo(1);
        assertThat(member.program().errors())
            .contains("kvorum ctl snapshot save", "etcdutl snapshot restore");
        assertThat(data.toFile().list()).containsExactly("member");
      }
    }
  }

  @Test
  void etcd_failsOnOurDirectories_andChangesNothing() throws IOException {
    Path backup = directory.resolve("ours.db");
    String log = "--wal-dir=" + directory.resolve("log");
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      Path data = cluster.member(0).dataDirectory();
      cluster.start(log).succeed("put", "key", "0");
      cluster.succeed("snapshot", "save", backup.toString());
      cluster.member(0).program().kill();
      assertEtcdFails(data, "member/snap", log);

      // As 0.1.0 leaves it.
      Files.delete(data.resolve("member/snap"));
      assertThat(cluster.start(log).succeed("get", "key")).isEqualTo("key\n0\n");
      cluster.member(0).close();
      assertEtcdFails(data, "member/snap", log);
    }
    Path restored = directory.resolve("restored");
    printed(etcdutl("snapshot", "restore", backup.toString(), "--data-dir=" + restored));
    assertEtcdFails(restored, "member/snap");
  }

  @Test
  void ourDirectory_thatEtcdHasRunOn_opensWithoutTheFilesOfEtcd() throws IOException {
    Path home = Files.createDirectory(directory.resolve("etcd"));
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1);
        var etcd = new MemberCluster(Product.ETCD, home, 1)) {
      MemberProcess member = cluster.member(0);
      Path wal = member.dataDirectory().resolve("member/wal");
      Path snap = member.dataDirectory().resolve("member/snap");
      cluster.start().succeed("put", "key", "0");
      member.close();
      Files.deleteIfExists(snap);
      etcd.start("--data-dir=" + member.dataDirectory()).member(0).close();

      member.start(cluster.initialCluster(), "new");
      assertThat(member.program().awaitExit(BOUND)).isEqualTo(1);
      assertThat(member.program().errors())
          .contains("is Kvorum's", "move " + wal + " and " + snap + " out of")
          .doesNotContain("snapshot restore");
      Files.move(wal, home.resolve("wal"));
      Files.move(snap, home.resolve("snap"));
      assertThat(cluster.start().succeed("get", "key")).isEqualTo("key\n0\n");
    }
  }

  /// A takeover would offer the member's data for deletion, as `member.etcd`.
  @Test
  void restoredFiles_besideOurData_areNotTakenOver() throws IOException {
    Path backup = backupOfEtcd();
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      MemberProcess member = cluster.member(0);
      restoreWithEtcd(backup, cluster, member);
      Files.createFile(member.dataDirectory().resolve("member/IDENTITY"));
      member.start(cluster.initialCluster(), "new");
      assertThat(member.program().awaitExit(Duration.ofSeconds(45))).isEqualTo(1);
      assertThat(member.program().errors()).contains("is Kvorum's");
      assertThat(member.dataDirectory().toFile().list()).containsExactly("member");
    }
  }

  private void assertEtcdFails(Path data, String cause, String... more) throws IOException {
    List<String> before = files();
    for (Product product : List.of(Product.ETCD, Product.OLD_ETCD)) {
      try (var etcd = new MemberProcess(product, "intruder", data)) {
        var flags = new ArrayList<>(List.of(more));
        flags.add("--data-dir=" + data);
        etcd.start(etcd.name() + "=" + etcd.peerUrl(), "new", flags.toArray(String[]::new));
        assertThat(etcd.program().awaitExit(Duration.ofSeconds(30))).isEqualTo(1);
        assertThat(etcd.program().errors()).contains(data.resolve(cause).toString());
      }
    }
    assertThat(files()).isEqualTo(before);
  }

  private List<String> files() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.map(file -> file + " " + file.toFile().length()).sorted().toList();
    }
  }

  @Test
  void etcdutl_restores_andDefragmentsOnlyAStoppedMember() {
    String backup = backupOfEtcd().toString();
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      String data = "--data-dir=" + cluster.member(0).dataDirectory();
      assertThat(printed(etcdutl("version"))).startsWith("etcdutl version: 3.6.");
      assertThat(printed(etcdutl("snapshot", "status", backup, "-w", "json")))
          .contains("\"revision\":2,");
      assertThat(printed(etcdutl("hashkv", backup, "-w", "json"))).contains("\"hashRevision\":2,");
      assertThat(etcdutl("defrag", data).errors()).contains("no member has stored data");

      // Most guides give no name and no URL here.
      printed(etcdutl(data, "snapshot", "restore", backup, "--initial-memory-map-size=1"));
      cluster.start().succeed("put", "more", "1");
      assertThat(etcdutl("defrag", data).errors()).contains("is in use by process");
      cluster.member(0).program().kill();
      var _ = cluster.member(0).program().awaitExit(BOUND);
      printed(etcdutl("defrag", data));
      assertThat(cluster.start().succeed("get", "", "--prefix")).isEqualTo("key\n0\nmore\n1\n");
    }
  }

  /// The variables of etcdctl mean nothing to it.
  private static Program.Result etcdutl(String... words) {
    return Product.ctl()
        .with("etcdutl")
        .with(words)
        .environment("ETCDCTL_API", "2")
        .environment("ETCDCTL_WRITE_OUT", "table")
        .run(BOUND);
  }

  /// A backup of 3.4, which the tools of both releases restore.
  private Path backupOfEtcd() {
    Path backup = directory.resolve("backup.db");
    Path home = directory.resolve("etcd");
    assertThat(home.toFile().mkdir()).isTrue();
    try (var etcd = new MemberCluster(Product.OLD_ETCD, home, 1).start()) {
      etcd.succeed("put", "key", "0");
      etcd.succeed("snapshot", "save", backup.toString());
    }
    return backup;
  }

  private static void restoreWithEtcd(Path backup, MemberCluster cluster, MemberProcess member) {
    Backup.restore(member, Product.ETCD, cluster.initialCluster(), backup);
  }

  private static String printed(Program.Result result) {
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }
}
