package io.kvorum.suite.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Http;
import io.kvorum.testkit.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The store's main job, once: clients write, the leader dies, and a backup is restored. It needs
/// nothing but a JDK, so the stock client is jetcd.
@Tag("smoke")
@Timeout(600)
final class StoreSmokeIT {

  @Test
  void writes_outliveTheLeader_andComeBackFromABackup(@TempDir Path directory) throws Exception {
    Path backup = directory.resolve("backup.db");
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 3).start()) {
      ctl(cluster.member(0), "put", "by/ctl", "1");
      MemberProcess survivor = killLeader(cluster);
      survivor.awaitHealthy();
      try (Client jetcd = Client.builder().endpoints(survivor.clientUrl()).build()) {
        List<KeyValue> found = jetcd.getKVClient().get(bytes("by/ctl")).get().getKvs();
        assertThat(found).extracting(KeyValue::getValue).containsExactly(bytes("1"));
        jetcd.getKVClient().put(bytes("by/jetcd"), bytes("2")).get();
      }
      ctl(survivor, "snapshot", "save", backup.toString());
    }
    Path elsewhere = Files.createDirectory(directory.resolve("restored"));
    try (MemberCluster restored = Backup.serve(Product.KVORUM, elsewhere, backup)) {
      assertThat(ctl(restored.member(0), "get", "by/", "--prefix"))
          .isEqualTo("by/ctl\n1\nby/jetcd\n2\n");
    }
  }

  /// Returns one of the other members.
  private static MemberProcess killLeader(MemberCluster cluster) {
    var index = new AtomicInteger();
    Await.until(
        "a member leads",
        MemberProcess.START_BOUND,
        () ->
            Http.get(cluster.member(index.incrementAndGet() % 3).clientUrl() + "/metrics")
                .body()
                .contains("\netcd_server_is_leader 1"));
    cluster.member(index.get() % 3).program().kill();
    return cluster.member((index.get() + 1) % 3);
  }

  private static String ctl(MemberProcess member, String... arguments) {
    Program.Launch ctl = Product.ctl().withLongTimeouts().with("--endpoints=" + member.endpoint());
    Program.Result result = ctl.with(arguments).run(MemberProcess.START_BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    return result.output();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
