package io.kvorum.node.server;

import static io.kvorum.node.server.Calls.get;
import static io.kvorum.node.server.Calls.putUntilDone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.datadir.StateDirectory;
import io.kvorum.node.datadir.StateHolder;
import io.kvorum.node.storage.rocksdb.RocksStore;
import io.kvorum.node.storage.rocksdb.StoreSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a member says to log and state that do not fit together or are too new for it.
class MemberRecoveryTest {
  @TempDir Path directory;

  @Test
  void logThatLacksWhatTheStateHolds_stopsTheMember_unlessASnapshotWasJustInstalled()
      throws Exception {
    try (var cluster = LocalCluster.of(directory, 1)) {
      var node = cluster.node(1);
      node.bootstrap();
      putWhenOpen(node, "a");
      node.stop();
      Path log = directory.resolve("m1/member/log");
      Path earlier = directory.resolve("earlier");
      copy(log, earlier);
      node.resume();
      putWhenOpen(node, "b");
      node.stop();
      StateDirectory.delete(log);
      copy(earlier, log);
      assertStops(node, ExitCode.DAMAGED_LOG, "lacks", "remove this member from the cluster");

      Path mark = generation().resolve("INSTALLED");
      Files.writeString(mark, statePosition() + "\n");
      node.resume("--ignore-damage");
      node.awaitOpen();
      assertThat(get(node, "b")).isEqualTo("b");
      assertThat(mark).doesNotExist();
      putUntilDone(node, "c", "c");
      node.kill();
      node.resume();
      node.awaitOpen();
      assertThat(get(node, "c")).isEqualTo("c");
    }
  }

  @Test
  void dataOfANewerProgram_endsInItsOwnCode() throws Exception {
    try (var cluster = LocalCluster.of(directory, 1)) {
      var node = cluster.node(1);
      node.bootstrap();
      putWhenOpen(node, "a");
      node.stop();
      raiseFeatureLevel();
      assertStops(
          node,
          ExitCode.NEWER_DATA,
          "feature level " + (KvStateMachine.MAX_FEATURE_LEVEL + 1),
          "run a newer version");
    }
  }

  @Test
  void logOfANewerProgram_endsInItsOwnCode() throws Exception {
    try (var cluster = LocalCluster.of(directory, 1)) {
      var node = cluster.node(1);
      node.bootstrap();
      putWhenOpen(node, "a");
      node.stop();
      raiseLogFormat();
      assertStops(node, ExitCode.NEWER_DATA, "format version", "run a newer version");
    }
  }

  private static void putWhenOpen(LocalCluster.Node node, String key) {
    node.awaitOpen();
    putUntilDone(node, key, key);
  }

  private static void assertStops(LocalCluster.Node node, ExitCode code, String... words) {
    assertThatThrownBy(node::resume)
        .isInstanceOfSatisfying(
            StartFailure.class,
            failure -> {
              assertThat(failure.exitCode()).isEqualTo(code);
              assertThat(failure.getMessage()).contains(words).doesNotContain("\n");
            });
  }

  private Path generation() throws IOException {
    try (Stream<Path> generations = Files.list(directory.resolve("m1/member/state"))) {
      return generations.sorted().toList().getLast();
    }
  }

  private String statePosition() {
    var home =
        new StateHolder(directory.resolve("m1/member/state"), StoreSettings.DEFAULT, _ -> {});
    try {
      return home.current().kv().appliedTerm() + " " + home.current().kv().appliedIndex();
    } finally {
      home.close();
    }
  }

  /// The row of the state's numbers ends with the feature level and two counts of bytes.
  private void raiseFeatureLevel() throws IOException {
    RocksStore store = RocksStore.open(generation(), StoreSettings.DEFAULT, _ -> {});
    KvStore.Batch batch = store.newBatch();
    AppliedState.read(store.latest())
        .atFeatureLevel(KvStateMachine.MAX_FEATURE_LEVEL + 1)
        .write(batch);
    store.write(batch);
    store.flush();
    store.close();
  }

  /// The newest segment's header: a block with the version at 8 and a checksum at its end.
  private void raiseLogFormat() throws IOException {
    List<Path> segments;
    try (Stream<Path> files = Files.list(directory.resolve("m1/member/log"))) {
      segments = files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
    assertThat(segments).isNotEmpty();
    try (FileChannel channel =
        FileChannel.open(segments.getLast(), StandardOpenOption.WRITE, StandardOpenOption.READ)) {
      ByteBuffer block = ByteBuffer.allocate(512);
      channel.read(block, 0);
      block.putInt(8, 99);
      var crc = new CRC32C();
      crc.update(block.slice(0, 508));
      block.putInt(508, (int) crc.getValue());
      channel.write(block.rewind(), 0);
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }
}
