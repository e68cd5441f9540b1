package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.proto.tenancy.SetOwnerRequest;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A backup of Kvorum or etcd, taken with etcdctl, restores into the other product. Keys, history,
/// revisions, hashes and leases are preserved.
@Timeout(900)
@Tag("store")
@SharedJvm
final class BackupIT {

  private static final Duration BOUND = Duration.ofMinutes(3);

  private static final int MANY_KEYS = Effort.choose(20_000, 500_000);

  private static final String ROOT = "--user=root:secret";

  @TempDir private Path directory;

  @Test
  void kvorumsBackup_restoresIntoEtcd() throws IOException {
    Path backup = directory.resolve("backup.db");
    List<Long> revisions;
    StoreContents.Read saved;
    try (var from = new MemberCluster(Product.KVORUM, dir("from"), 1).start();
        var contents = new StoreContents(from.member(0).endpoint())) {
      revisions = contents.fill();
      saved = contents.read(revisions);
      save(from, backup);
    }
    assertThat(status(backup)).contains("\"revision\":" + revisions.getLast() + ",");
    assertThat(status(backup))
        .containsPattern("\"totalSize\":" + (Files.size(backup) - 32) + "[,}]");
    assertHashes(backup, saved);
    restoreAndCompare(Product.ETCD, 1, backup, revisions, saved);
    damagedFiles_areRejected(backup);
  }

  @Test
  void etcdsBackup_restoresIntoThreeMembersOfKvorum() throws IOException {
    Path backup = directory.resolve("backup.db");
    List<Long> revisions;
    StoreContents.Read saved;
    try (var from = new MemberCluster(Product.ETCD, dir("from"), 1).start();
        var contents = new StoreContents(from.member(0).endpoint())) {
      revisions = contents.fill();
      saved = contents.read(revisions);
      save(from, backup);
    }
    assertHashes(backup, saved);
    restoreAndCompare(Product.KVORUM, 3, backup, revisions, saved);
  }

  @Test
  void emptyStores_andSkippedRevisions() throws IOException {
    Path ours = directory.resolve("ours.db");
    try (var from = new MemberCluster(Product.KVORUM, dir("from"), 1).start()) {
      save(from, ours);
    }
    assertThat(status(ours)).contains("\"revision\":0,").contains("\"hash\":");
    Path etcds = directory.resolve("etcds.db");
    try (var etcd = new MemberCluster(Product.ETCD, dir("to"), 1)) {
      Backup.restore(etcd.member(0), Product.ETCD, etcd.initialCluster(), ours);
      etcd.start();
      assertThat(etcd.succeed("get", "", "--from-key")).isEmpty();
      etcd.succeed("put", "k", "v");
      save(etcd, etcds);
    }
    try (var back = new MemberCluster(Product.KVORUM, dir("back"), 1)) {
      Backup.restore(
          back.member(0),
          Product.KVORUM,
          back.initialCluster(),
          etcds,
          "--bump-revision=1000",
          "--mark-compacted");
      back.start();
      assertThat(back.succeed("get", "k", "-w", "json")).contains("\"revision\":1002");
      assertThat(back.succeed("get", "k")).isEqualTo("k\nv\n");
      assertThat(back.etcdctl("get", "k", "--rev=1001").errors())
          .contains("required revision has been compacted");
      Path again = directory.resolve("again.db");
      save(back, again);
      assertThat(status(again)).contains("\"revision\":1002,");
    }
  }

  /// More keys than a page of anything: their backup has three levels of pages from some 100,000
  /// on, and its maker no more memory than before.
  @Test
  void manyKeys_restoreIntoEtcd() throws IOException {
    Path backup = directory.resolve("backup.db");
    long revision;
    int hash;
    try (var from =
            new MemberCluster(Product.KVORUM, dir("from"), 1).start("--quota-backend-bytes=-1");
        var contents = new StoreContents(from.member(0).endpoint())) {
      revision = contents.fill(MANY_KEYS);
      hash = contents.hash(revision);
      save(from, backup);
      assertThat(contents.count()).isEqualTo(MANY_KEYS);
      from.assertNoCrash();
    }
    assertThat(status(backup)).contains("\"revision\":" + revision + ",");
    try (var etcd = new MemberCluster(Product.ETCD, dir("to"), 1)) {
      Backup.restore(etcd.member(0), Product.ETCD, etcd.initialCluster(), backup);
      etcd.start();
      try (var contents = new StoreContents(etcd.member(0).endpoint())) {
        assertThat(contents.revision()).isEqualTo(revision);
        assertThat(contents.count()).isEqualTo(MANY_KEYS);
        assertThat(contents.hash(revision)).isEqualTo(hash);
      }
    }
  }

  @Test
  void usersAndRoles_comeBackInForce() throws IOException {
    Path ours = directory.resolve("ours.db");
    try (var from = new MemberCluster(Product.KVORUM, dir("from"), 1).start()) {
      from.succeed("put", "app/k", "v");
      setUpUsers(from);
      save(from, ours, ROOT);
    }
    Path etcds = directory.resolve("etcds.db");
    try (var etcd = new MemberCluster(Product.ETCD, dir("to"), 1)) {
      Backup.restore(etcd.member(0), Product.ETCD, etcd.initialCluster(), ours);
      etcd.start();
      usersAreInForce(etcd);
      save(etcd, etcds, ROOT);
    }
    try (var back = new MemberCluster(Product.KVORUM, dir("back"), 1)) {
      Backup.restore(back.member(0), Product.KVORUM, back.initialCluster(), etcds);
      back.start();
      usersAreInForce(back);
    }
  }

  /// The role has an owner, which is a field that etcd does not know.
  private static void setUpUsers(MemberCluster cluster) {
    try (var client = new StoreClient(cluster.member(0).endpoint())) {
      var _ =
          TenancyGrpc.newBlockingStub(client.channel())
              .setOwner(SetOwnerRequest.newBuilder().setRole("reader").setOwner("uid").build());
    }
    for (String line :
        List.of(
            "user add root:secret",
            "user grant-role root root",
            "role grant-permission reader read app/ app0",
            "user add alice:wonder",
            "user grant-role alice reader",
            "auth enable")) {
      cluster.succeed(line.split(" ", -1));
    }
  }

  private static void usersAreInForce(MemberCluster cluster) {
    assertThat(cluster.etcdctl("get", "app/k").errors()).contains("user name is empty");
    assertThat(cluster.succeed("get", "app/k", "--user=alice:wonder")).isEqualTo("app/k\nv\n");
    assertThat(cluster.etcdctl("put", "app/k", "w", "--user=alice:wonder").errors())
        .contains("permission denied");
    assertThat(cluster.etcdctl("get", "app/k", "--user=alice:wrong").errors())
        .contains("authentication failed");
    assertThat(cluster.succeed("role", "get", "reader", ROOT))
        .isEqualTo("Role reader\nKV Read:\n\t[app/, app0) (prefix app/)\nKV Write:\n");
    assertThat(cluster.succeed("user", "list", ROOT)).isEqualTo("alice\nroot\n");
  }

  /// A directory of the test's.
  private Path dir(String name) throws IOException {
    return Files.createDirectory(directory.resolve(name));
  }

  private static void save(MemberCluster from, Path backup, String... more) {
    var words = new ArrayList<>(List.of("snapshot", "save", backup.toString()));
    words.addAll(List.of(more));
    assertThat(from.succeed(words.toArray(String[]::new)))
        .isEqualTo("Snapshot saved at " + backup + "\nServer version 3.6.0\n");
  }

  /// `hashkv` says of the file what the member said that it comes from.
  private static void assertHashes(Path backup, StoreContents.Read saved) {
    saved
        .hashes()
        .forEach((revision, hash) -> {
          Program.Result result =
              Program.kvorum("ctl", "hashkv", backup.toString())
                  .with("--rev=" + revision)
                  .run(BOUND);
          assertThat(result.output())
              .as(result.errors())
              .startsWith(Integer.toUnsignedString(hash) + ", " + revision + ", ");
        });
  }

  /// What etcdutl says of the file, having checked all its pages.
  private static String status(Path backup) {
    Program.Result result =
        Program.command("etcdutl", "snapshot", "status", backup.toString(), "-w", "json")
            .run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }

  private void restoreAndCompare(
      Product product, int size, Path backup, List<Long> revisions, StoreContents.Read saved)
      throws IOException {
    try (var to = new MemberCluster(product, dir("restored"), size)) {
      for (MemberProcess member : to.members()) {
        Backup.restore(member, product, to.initialCluster(), backup);
      }
      to.start();
      for (MemberProcess member : to.members()) {
        try (var contents = new StoreContents(member.endpoint())) {
          assertThat(contents.revision()).isEqualTo(revisions.getLast());
          StoreContents.Read restored = contents.read(revisions);
          assertThat(restored.keys().equals(saved.keys())).as("keys and values").isTrue();
          assertThat(restored.hashes()).isEqualTo(saved.hashes());
          assertThat(restored.leases()).isEqualTo(saved.leases());
        }
      }
      to.succeed("put", "after", "the restore");
    }
  }

  private void damagedFiles_areRejected(Path backup) throws IOException {
    byte[] sound = Files.readAllBytes(backup);
    rejected(Arrays.copyOf(sound, sound.length / 2), "snapshot missing hash");
    byte[] flipped = sound.clone();
    flipped[sound.length / 2] ^= 1;
    rejected(flipped, "expected sha256 ");
    rejected(Arrays.copyOf(sound, sound.length / 2), "the file is truncated", "--skip-hash-check");
  }

  private void rejected(byte[] bytes, String reason, String... more) throws IOException {
    Path file = Files.write(directory.resolve("damaged.db"), bytes);
    try (var cluster = new MemberCluster(Product.KVORUM, directory.resolve("never"), 1)) {
      MemberProcess member = cluster.member(0);
      Program.Result result =
          Backup.restoring(member, Product.KVORUM, cluster.initialCluster(), file, more);
      assertThat(result.exitCode()).isNotZero();
      assertThat(result.errors()).contains("Error: ").contains(reason).hasLineCount(1);
      assertThat(member.dataDirectory().resolve("member/IDENTITY")).doesNotExist();
    }
  }
}
