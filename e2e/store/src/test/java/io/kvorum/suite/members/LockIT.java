package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Await;
import io.kvorum.testkit.Cpus;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The lock and election services respond as etcd's do, and competing etcdctl processes take turns.
@Timeout(600)
@Tag("store")
@SharedJvm
@Cpus(8)
final class LockIT {

  private static final Duration BOUND = Duration.ofMinutes(2);

  @TempDir private static Path directory;

  /// For contenders that are programs.
  private static MemberCluster cluster;

  @BeforeAll
  static void start() {
    cluster = new MemberCluster(Product.KVORUM, directory, 1).start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void services_answerAsThoseOfEtcd() throws Exception {
    List<String> theirs = told(Product.ETCD, 1);
    List<String> ours = told(Product.KVORUM, 3);
    assertThat(ours).containsExactlyElementsOf(theirs);
  }

  private static List<String> told(Product product, int members) throws Exception {
    Path home = Files.createDirectory(directory.resolve(product + "-" + members));
    try (var fresh = new MemberCluster(product, home, members).start();
        var conversation =
            new LockScript(fresh.members().stream().map(MemberProcess::endpoint).toList())) {
      return conversation.told();
    }
  }

  @Test
  void contendersOfEtcdctl_takeTurns() {
    try (Program first = cluster.command("lock", "turn").start()) {
      first.awaitLine("turn/", BOUND);
      try (Program second = cluster.command("lock", "turn").start()) {
        awaitKeys("turn/", 2);
        assertThat(second.output()).isEmpty();
        assertThat(
                cluster.etcdctl("lock", "other", "--", "sh", "-c", "echo $ETCD_LOCK_KEY").output())
            .startsWith("other/");
        first.signal("INT");
        first.awaitExit(BOUND);
        second.awaitLine("turn/", BOUND);
        second.kill();
        // Nobody gives this lock back: it is free when its lease, by which its key is named, ends.
        cluster.succeed("lease", "revoke", second.output().strip().substring("turn/".length()));
      }
      assertThat(cluster.etcdctl("lock", "turn", "echo", "mine").output()).isEqualTo("mine\n");
    }
  }

  @Test
  void candidatesOfEtcdctl_takeTurns() {
    try (Program listener = cluster.command("elect", "vote", "-l").start();
        Program first = cluster.command("elect", "vote", "one").start()) {
      first.awaitLine("one", BOUND);
      listener.awaitLine("one", BOUND);
      try (Program second = cluster.command("elect", "vote", "two").start()) {
        awaitKeys("vote/", 2);
        assertThat(second.output()).isEmpty();
        first.signal("TERM");
        first.awaitExit(BOUND);
        second.awaitLine("two", BOUND);
        listener.awaitLine("two", BOUND);
      }
    }
  }

  private static void awaitKeys(String prefix, int count) {
    Await.until(
        count + " hold or wait",
        BOUND,
        () ->
            cluster
                    .succeed("get", prefix, "--prefix", "--keys-only")
                    .lines()
                    .filter(line -> !line.isEmpty())
                    .count()
                == count);
  }
}
