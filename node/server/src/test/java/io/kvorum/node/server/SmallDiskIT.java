package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.bytes;
import static io.kvorum.node.server.Calls.delete;
import static io.kvorum.node.server.Calls.errorOf;
import static io.kvorum.node.server.Calls.put;
import static io.kvorum.node.server.Calls.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.config.Retention;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.datadir.offline.MemberHistory;
import io.kvorum.node.datadir.offline.TestRestore;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member on a real file system of 300 MiB, with a larger quota and values of 1 MB.
@Tag("store")
final class SmallDiskIT {
  private static final String NO_SPACE = "RESOURCE_EXHAUSTED " + ApiError.NO_SPACE.text();

  private final SplittableRandom random = new SplittableRandom(1);
  @TempDir private Path directory;

  @BeforeEach
  void mount() {
    Program.Result mounted =
        Program.command("mount", "-t", "tmpfs", "-o", "size=300m", "tmpfs", directory.toString())
            .run(LocalCluster.BOUND);
    if (mounted.exitCode() != 0) {
      Program.skipTest("mounting a file system needs root");
    }
  }

  @AfterEach
  void unmount() {
    Program.command("umount", "--lazy", directory.toString()).run(LocalCluster.BOUND);
  }

  @Test
  void fullStore_canBeEmptiedAtOnce_andServesAgain() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      int keys = 0;
      while (write(node, keys).equals("OK")) {
        keys++;
      }
      assertThat(write(node, keys)).isEqualTo(NO_SPACE);
      assertThat(keys).isGreaterThan(100);

      assertThat(deleteAll(node, "k")).isEqualTo("OK");
      compact(node);

      awaitAlarms(node, 0);
      assertThat(write(node, 0)).isEqualTo("OK");
    }
  }

  @Test
  void storeFullOfLongKeys_canBeEmptiedAtOnce_andServesAgain() {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      String result;
      do {
        result = writeLongKeys(node);
      } while (result.equals("OK"));
      assertThat(result).isEqualTo(NO_SPACE);

      assertThat(deleteAll(node, "s")).isEqualTo("OK");
      compact(node);

      awaitAlarms(node, 0);
      assertThat(write(node, 0)).isEqualTo("OK");
    }
  }

  @Test
  void diskThatAnotherProgramFills_stillServesAStartReadsAndDeletions() throws IOException {
    try (var cluster = LocalCluster.started(directory, 1)) {
      LocalCluster.Node node = cluster.node(1);
      for (int key = 0; key < 10; key++) {
        assertThat(write(node, key)).isEqualTo("OK");
      }
      for (int batch = 0; batch < 500; batch++) {
        assertThat(writeLongKeys(node)).isEqualTo("OK");
      }
      Await.until(
          "the reserve is made",
          LocalCluster.BOUND,
          () -> directory.resolve("m1/RESERVE").toFile().length() > 30 << 20);
      fillDisk();
      awaitAlarms(node, 1);

      assertThat(write(node, 0)).isEqualTo(NO_SPACE);

      // It needs more than the member can free by now: its log and the input of a compaction.
      assertThat(deleteAll(node, "s")).endsWith(ApiError.DELETION_TOO_LARGE.text());
      for (int key = 0; key < 5; key++) {
        assertThat(delete(node, "k" + key)).isOne();
      }
      compact(node);

      // Now it also takes what the member has given up of its reserve.
      node.kill();
      fillDisk();
      node.resume();
      node.awaitOpen();
      assertThat(range(node, "k9").getKvsCount()).isOne();

      Files.delete(directory.resolve("stranger"));
      awaitAlarms(node, 0);
      put(node, "k", "v");
    }
  }

  @Test
  void pressure_servesOverwritesOfTwiceTheDisk() {
    var retention = new Retention.Pressure(Duration.ofSeconds(2));
    try (var cluster =
        LocalCluster.of(directory, 1)
            .withLimits(new NodeConfig.Limits(0, 1_572_864, 128, 1, true, 5_000, retention, 0))) {
      LocalCluster.Node node = cluster.node(1);
      node.bootstrap();
      node.awaitOpen();
      for (int i = 0; i < 630; i++) {
        assertThat(write(node, i % 10)).as("write %d", i).isEqualTo("OK");
      }
    }
  }

  @Test
  void restoreThatFillsTheDisk_fails_andSucceedsWithRoom(@TempDir Path elsewhere)
      throws IOException {
    var history = new MemberHistory();
    for (int key = 0; key < 100; key++) {
      var value = new byte[1_000_000];
      random.nextBytes(value);
      history.add(
          new Command.Put(Bytes.utf8("k" + key), Bytes.wrap(value), 0, false, false, false));
    }
    var restore =
        new TestRestore(history.save(elsewhere.resolve("backup.db")), directory.resolve("m1"));
    Path room = Files.write(directory.resolve("room"), new byte[20 << 20]);
    fillDisk();
    Files.delete(room);

    restore.run().assertFailed("DiskFull", "free space, or use a larger one");

    Files.delete(directory.resolve("stranger"));
    assertThat(restore.ifMissing().run().number("revision")).isEqualTo(101);
  }

  private String write(LocalCluster.Node node, int key) {
    var value = new byte[1_000_000];
    random.nextBytes(value);
    var request =
        PutRequest.newBuilder().setKey(bytes("k" + key)).setValue(ByteString.copyFrom(value));
    return errorOf(() -> node.kv().put(request.build()));
  }

  /// The deletion of these takes more room than they do.
  private String writeLongKeys(LocalCluster.Node node) {
    var txn = TxnRequest.newBuilder();
    for (int i = 0; i < 100; i++) {
      var key = new byte[500];
      random.nextBytes(key);
      txn.addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(bytes("s0").concat(ByteString.copyFrom(key)));
    }
    return errorOf(() -> node.kv().txn(txn.build()));
  }

  private static String deleteAll(LocalCluster.Node node, String prefix) {
    var request =
        DeleteRangeRequest.newBuilder().setKey(bytes(prefix)).setRangeEnd(bytes(prefix + "~"));
    return errorOf(() -> node.kv().deleteRange(request.build()));
  }

  private static void compact(LocalCluster.Node node) {
    long revision = node.status().currentStatus().revision();
    var _ =
        node.kv()
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
  }

  /// The other program takes what is free now, and not what the member gives up meanwhile.
  private void fillDisk() {
    Program.command(
            "dd",
            "if=/dev/zero",
            "of=" + directory.resolve("stranger"),
            "bs=4K",
            "count=" + directory.toFile().getUsableSpace() / 4096,
            "oflag=append",
            "conv=notrunc")
        .run(LocalCluster.BOUND);
  }

  private static void awaitAlarms(LocalCluster.Node node, int count) {
    Await.until(
        "there are " + count + " alarms",
        LocalCluster.BOUND,
        () -> node.status().currentStatus().alarms().size() == count);
  }
}
