package io.kvorum.suite.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The store's main job, once: stock clients write, the leader dies, and a backup is restored.
@Tag("smoke")
@Timeout(600)
final class StoreSmokeIT {

  @Test
  void writes_outliveTheLeader_andComeBackFromABackup(@TempDir Path folder) throws Exception {
    Path backup = folder.resolve("backup.db");
    try (var cluster = new MemberCluster(Product.KVORUM, folder, 3).start()) {
      cluster.succeed("put", "by/etcdctl", "1");
      String leaderId = EndpointStatusRows.leaders(cluster).getFirst();
      int leader = EndpointStatusRows.status(cluster).indexOf(leaderId);
      cluster.member(leader).program().kill();
      MemberProcess survivor = cluster.member((leader + 1) % 3);
      survivor.awaitHealthy();
      try (Client jetcd = Client.builder().endpoints("http://" + survivor.endpoint()).build()) {
        List<KeyValue> found = jetcd.getKVClient().get(bytes("by/etcdctl")).get().getKvs();
        assertThat(found).extracting(KeyValue::getValue).containsExactly(bytes("1"));
        jetcd.getKVClient().put(bytes("by/jetcd"), bytes("2")).get();
      }
      cluster.succeedAt(survivor.endpoint(), "snapshot", "save", backup.toString());
    }
    Path elsewhere = Files.createDirectory(folder.resolve("restored"));
    try (MemberCluster restored = Backup.serve(Product.KVORUM, elsewhere, backup)) {
      assertThat(restored.succeed("get", "by/", "--prefix"))
          .isEqualTo("by/etcdctl\n1\nby/jetcd\n2\n");
    }
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
