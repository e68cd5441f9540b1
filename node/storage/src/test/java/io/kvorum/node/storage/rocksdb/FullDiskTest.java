package io.kvorum.node.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// A store that finds no room for a flush or a compaction.
final class FullDiskTest {
  private static final byte[] KEY = {1};

  /// Everything that asks RocksDB for a flush.
  enum Work {
    DEFRAGMENT,
    REQUEST_FLUSH,
    CHECKPOINT,
    RECLAIM
  }

  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource
  void workThatIsRepeatedAfterAFailedFlush_letsTheStoreRecover(Work work)
      throws IOException, RocksDBException {
    RocksStore store = RocksStore.open(directory.resolve("db"), RocksFixture.SMALL, _ -> {});
    try {
      put(store);
      failNextFlush();
      attempt(store, Work.DEFRAGMENT);

      Await.until(
          "the row is flushed",
          Duration.ofSeconds(30),
          () -> {
            attempt(store, work);
            return store.getPersisted(Space.LIVE, KEY) != null;
          });
      assertThat(store.db().getLongProperty("rocksdb.background-errors")).isPositive();
    } finally {
      store.close();
    }
  }

  @Test
  void defragment_withoutRoomForItsCompaction_failsAlone() {
    List<StoreFailure> failures = new ArrayList<>();
    RocksStore store = RocksStore.open(directory, RocksFixture.SMALL, failures::add);
    try {
      put(store);
      store.flush();
      put(store);
      store.limitCompactions(0, 0);

      assertThatThrownBy(store::defragment)
          .isInstanceOfSatisfying(
              StoreFailure.class, e -> assertThat(e.kind()).isEqualTo(StoreFailure.Kind.NO_SPACE));
      assertThat(failures).isEmpty();

      store.limitCompactions(1 << 20, 0);
      store.defragment();
    } finally {
      store.close();
    }
  }

  private static void put(RocksStore store) {
    KvStore.Batch batch = store.newBatch();
    batch.put(Space.LIVE, KEY, new byte[100_000]);
    store.write(batch);
  }

  /// Links the names of the next files to a device that is always full. RocksDB deletes the links
  /// when it cleans up after the failure, so its own next attempt finds room.
  private void failNextFlush() throws IOException {
    Path full = Path.of("/dev/full");
    if (Files.notExists(full)) {
      Program.skipTest("this system has no " + full);
    }
    for (int number = 1; number < 100; number++) {
      Path file = directory.resolve("db/%06d.sst".formatted(number));
      if (Files.notExists(file)) {
        Files.createSymbolicLink(file, full);
      }
    }
  }

  private void attempt(RocksStore store, Work work) {
    try (var deadHistory = new DeadHistory(store)) {
      switch (work) {
        case DEFRAGMENT -> store.defragment();
        case REQUEST_FLUSH -> store.requestFlush();
        case CHECKPOINT -> store.checkpoint(directory.resolve("checkpoint" + System.nanoTime()));
        case RECLAIM -> deadHistory.reclaim();
      }
    } catch (StoreFailure e) {
      assertThat(e.kind()).isEqualTo(StoreFailure.Kind.NO_SPACE);
    } catch (RocksDBException e) {
      assertThat(e.getStatus().getSubCode()).isEqualTo(Status.SubCode.NoSpace);
    }
  }
}
