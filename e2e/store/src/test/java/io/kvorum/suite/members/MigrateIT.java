package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Pacing;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `ctl migrate` with real etcd, as docs/run/migration-without-kubernetes.md says. The protocol's
/// faults are simulated in `StandbySimulationTest`.
@Tag("store")
final class MigrateIT {
  private static final Duration BOUND = Duration.ofMinutes(4);
  private static final int CHANGES_WANTED = Effort.choose(100, 500);
  private static final int SECONDS =
      Integer.getInteger("suite.migrate.seconds", Effort.choose(0, 1_800));
  private static final String EQUAL = "the standby equals its source";

  @TempDir private Path directory;

  @Test
  void oldEtcd_comesWithRevisionsLeasesAndUsers_andGoesBack() throws Exception {
    try (var etcd = new MemberCluster(Product.OLD_ETCD, dir("etcd"), 1).start();
        var kvorum = new MemberCluster(Product.KVORUM, dir("live"), 1);
        ExecutorService thread = Executors.newSingleThreadExecutor();
        var busy = new BusyStore(etcd.member(0).endpoint())) {
      busy.fill();
      Future<?> writing = thread.submit(busy::write);
      try (Program first = follow(etcd, kvorum, "a");
          Program second = follow(etcd, kvorum, "b")) {
        seed(etcd, kvorum);
        first.awaitLine(EQUAL, BOUND);
        assertThat(kvorum.etcdctl("put", "k", "v").errors()).contains("is a standby");
        setUpUsers(etcd);
        busy.letLeasesEnd();
        long before = busy.written();
        Await.until("more is written", BOUND, () -> busy.written() > before + CHANGES_WANTED);
        busy.stop();
        writing.get();
        busy.awaitLeasesEnded();
        rejected("the source answers", cutOver(kvorum, "--without-fence"));
        rejected("--accept-weak-fence", cutOver(kvorum, "--max-pause=1m"));
        rejected("more than 1 ms", cutOver(kvorum, "--max-pause=1ms").with("--accept-weak-fence"));
        etcd.succeed("put", "given", "back");
        succeed(cutOver(kvorum, "--max-pause=1m").with("--accept-weak-fence"));
        second.awaitLine("DRAINING", BOUND);
      }
      assertThat(etcd.etcdctl("put", "late", "").errors()).contains("corrupt");
      List<Long> revisions = revisions(etcd);
      StoreContents.Read moved = read(etcd, revisions);
      assertThat(moved.keys().get(revisions.getLast())).hasSizeGreaterThan(BusyStore.KEYS / 2);
      assertEqual(read(kvorum, revisions), moved);
      Path ours = directory.resolve("ours.db");
      kvorum.succeed("snapshot", "save", ours.toString());
      restored(Product.ETCD, ours, revisions, moved);
      usersAreThere(kvorum);
    }
  }

  /// `-Dsuite.migrate.seconds` sets how long agents and members are killed; the gate kills once.
  @Test
  void generatedWrites_giveEqualHistories_andAWipedSourceIsNotFollowed() throws Exception {
    var random = new SplittableRandom(Long.getLong("seed", 1));
    var agents = new ArrayList<Program>();
    try (var etcd = new MemberCluster(Product.ETCD, dir("etcd"), 1).start();
        var kvorum = new MemberCluster(Product.KVORUM, dir("live"), SECONDS == 0 ? 1 : 3);
        var source = new GeneratedWrites(etcd.member(0).endpoint(), random.split())) {
      source.writeBeyond(1);
      seed(etcd, kvorum);
      rejected("far behind", ctl("migrate", "status", "--endpoints=" + kvorum.endpoints()));
      try (var other = new MemberCluster(Product.ETCD, dir("other"), 1).start();
          Program mistaken = follow(other, kvorum, "a")) {
        mistaken.awaitLine("its cluster ID is", BOUND);
      }
      agents.add(follow(etcd, kvorum, "a"));
      agents.add(follow(etcd, kvorum, "b"));
      agents.getFirst().awaitLine(EQUAL, BOUND);
      source.writeEachKind();
      int kills = 0;
      for (long end = System.nanoTime() + SECONDS * 1_000_000_000L;
          kills == 0 || System.nanoTime() < end;
          kills++) {
        if (kills % 2 == 0) {
          MemberProcess member = kvorum.member(random.nextInt(kvorum.members().size()));
          member.program().kill();
          member.start(kvorum.initialCluster(), "new");
        } else {
          agents.remove(random.nextInt(agents.size())).kill();
          agents.add(follow(etcd, kvorum, "n" + kills));
        }
        for (int left = SECONDS == 0 ? 30 : random.nextInt(100, 500); left > 0; left--) {
          source.writeAny();
          Pacing.pause(Duration.ofMillis(100));
        }
      }
      kvorum.members().forEach(MemberProcess::awaitHealthy);
      long last = source.finish();
      String history = source.history(last);
      for (MemberProcess member : kvorum.members()) {
        try (var standby = new GeneratedWrites(member.endpoint(), random)) {
          assertThat(standby.history(last)).isEqualTo(history);
        }
      }
      System.out.printf("%d kills, %d revisions, %s%n", kills, last, history);

      // The agents must not see the new history before it is the longer one.
      agents.forEach(agent -> agent.signal("STOP"));
      etcd.member(0).program().kill();
      Files.move(etcd.member(0).dataDirectory(), directory.resolve("wiped"));
      etcd.start();
      source.writeBeyond(last);
      agents.forEach(agent -> agent.signal("CONT"));
      agents.getFirst().awaitLine("the source has another history", BOUND);
      Program.Result status =
          ctl("migrate", "status", "--endpoints=" + kvorum.endpoints()).run(BOUND);
      assertThat(status.output() + status.errors())
          .contains("at revision " + last + ";", "DIVERGED");
    } finally {
      agents.forEach(Program::close);
    }
  }

  /// The source must be quiet if the standby has several members.
  private static void seed(MemberCluster from, MemberCluster to) {
    for (MemberProcess member : to.members()) {
      succeed(
          ctl(
              "restore",
              from.endpoints(),
              "--from-store",
              "--data-dir=" + member.dataDirectory(),
              "--name=" + member.name(),
              "--initial-cluster=" + to.initialCluster(),
              "--initial-cluster-token=suite",
              "--initial-advertise-peer-urls=" + member.peerUrl()));
    }
    to.start();
  }

  private Program follow(MemberCluster from, MemberCluster to, String node) {
    return ctl(
            "migrate",
            "follow",
            from.endpoints(),
            "--endpoints=" + to.endpoints(),
            "--node=" + node,
            "--work-dir=" + directory)
        .start();
  }

  private static Program.Launch cutOver(MemberCluster to, String flag) {
    return ctl("migrate", "cut-over", "--endpoints=" + to.endpoints(), flag);
  }

  /// One in the middle of what was written meanwhile, and the last.
  private static List<Long> revisions(MemberCluster cluster) {
    try (var contents = new StoreContents(cluster.member(0).endpoint())) {
      long last = contents.revision();
      return List.of(last - CHANGES_WANTED / 2, last);
    }
  }

  private static StoreContents.Read read(MemberCluster cluster, List<Long> revisions) {
    try (var contents = new StoreContents(cluster.member(0).endpoint())) {
      assertThat(contents.revision()).isEqualTo(revisions.getLast());
      return contents.read(revisions);
    }
  }

  /// Compared without a description of both sides, which would be long.
  private static void assertEqual(StoreContents.Read actual, StoreContents.Read expected) {
    assertThat(actual.keys().equals(expected.keys())).as("keys, values, revisions").isTrue();
    assertThat(actual.hashes()).isEqualTo(expected.hashes());
    assertThat(actual.leases()).isEqualTo(expected.leases());
  }

  private void restored(
      Product product, Path backup, List<Long> revisions, StoreContents.Read expected)
      throws IOException {
    try (var to = new MemberCluster(product, dir("restored-" + product), 1)) {
      Backup.restore(to.member(0), product, to.initialCluster(), backup);
      to.start();
      assertEqual(read(to, revisions), expected);
    }
  }

  private static void setUpUsers(MemberCluster cluster) {
    for (String line :
        List.of(
            "user add root:secret",
            "user add alice:wonder",
            "role add root",
            "role add reader",
            "role add kvorum:user:alice",
            "role grant-permission reader read app/ app0",
            "user grant-role root root",
            "user grant-role alice reader")) {
      cluster.succeed(line.split(" ", -1));
    }
  }

  private static void usersAreThere(MemberCluster cluster) {
    assertThat(cluster.succeed("role", "get", "reader"))
        .isEqualTo("Role reader\nKV Read:\n\t[app/, app0) (prefix app/)\nKV Write:\n");
    assertThat(cluster.succeed("user", "get", "alice")).isEqualTo("User: alice\nRoles: reader\n");
    assertThat(cluster.succeed("role", "list")).isEqualTo("kvorum:user:alice\nreader\nroot\n");
    cluster.succeed("auth", "enable");
    cluster.succeed("put", "app/k", "v", "--user=root:secret");
    assertThat(cluster.succeed("get", "app/k", "--user=alice:wonder")).isEqualTo("app/k\nv\n");
    assertThat(cluster.etcdctl("put", "app/k", "w", "--user=alice:wonder").errors())
        .contains("permission denied");
  }

  private static void rejected(String reason, Program.Launch launch) {
    Program.Result result = launch.run(BOUND);
    assertThat(result.exitCode()).isNotZero();
    assertThat(result.errors()).contains("Error: ").contains(reason);
  }

  private Path dir(String name) throws IOException {
    return Files.createDirectory(directory.resolve(name));
  }

  private static void succeed(Program.Launch launch) {
    Program.Result result = launch.run(BOUND);
    assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
  }

  private static Program.Launch ctl(String... words) {
    return Product.ctl().withLongTimeouts().with(words);
  }
}
