package io.kvorum.node.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.storage.disk.DiskReserve;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// A store that finds no room for a flush or a compaction.
@Tag("slow")
final class FullDiskTest {
  private static final byte[] KEY = {1};
  private static final Duration BOUND = Duration.ofSeconds(30);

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

  @Test
  void flushThatFailsWhileAWriteAndOtherWorkWaitForIt_letsThemAllEnd() throws IOException {
    var mayFlush = new AtomicReference<>(CompletableFuture.<Void>completedFuture(null));
    var waitedForRoom = new AtomicBoolean();
    var reserve = new DiskReserve(directory.resolve("reserve"), directory, directory);
    var settings =
        new StoreSettings(
            4 << 20,
            1 << 20,
            100,
            _ -> mayFlush.get().join(),
            () -> {
              waitedForRoom.set(true);
              return reserve.awaitRoom();
            });
    RocksStore store = RocksStore.open(directory.resolve("db"), settings, _ -> {});
    try {
      mayFlush.set(new CompletableFuture<>());
      var calls = new ArrayList<>(List.of(inBackground(() -> put(store, 50))));
      Await.until("writes are stopped", BOUND, () -> isSet(store, "rocksdb.is-write-stopped"));
      for (Work work : Work.values()) {
        calls.add(inBackground(() -> attempt(store, work)));
      }
      failNextFlush();
      mayFlush.get().complete(null);

      assertThat(calls).allSatisfy(call -> assertThat(call).succeedsWithin(BOUND));
      assertThat(waitedForRoom).isTrue();
    } finally {
      store.close();
    }
  }

  @Test
  void compactionsWithoutRoom_holdUpNoFlush_andWritesOnlyUntilThereIsRoom() {
    RocksStore store = RocksStore.open(directory, RocksFixture.SMALL, _ -> {});
    try {
      assertThat(inBackground(() -> flushUntilWritesStop(store))).succeedsWithin(BOUND);
      CompletableFuture<Void> write = inBackground(() -> put(store));
      Await.until("the write is held back", BOUND, store::holdsWrites);

      store.limitCompactions(1 << 30, 0);

      assertThat(write).succeedsWithin(BOUND);
      assertThat(store.holdsWrites()).isFalse();
    } finally {
      store.close();
    }
  }

  @Test
  void close_endsAWriteThatIsHeldBack() {
    RocksStore store = RocksStore.open(directory, RocksFixture.SMALL, _ -> {});
    flushUntilWritesStop(store);
    CompletableFuture<Void> write = inBackground(() -> put(store));
    Await.until("the write is held back", BOUND, store::holdsWrites);

    store.close();

    assertThat(write).failsWithin(BOUND).withThrowableThat().withMessageContaining("is closed");
  }

  /// On the way, RocksDB slows the writes down.
  private static void flushUntilWritesStop(RocksStore store) {
    store.limitCompactions(0, 0);
    while (!isSet(store, "rocksdb.is-write-stopped")) {
      KvStore.Batch batch = store.newBatch();
      batch.put(Space.LIVE, KEY, KEY);
      store.write(batch);
      store.requestFlush();
      store.flush();
    }
  }

  private static boolean isSet(RocksStore store, String property) {
    try {
      return store.db().getLongProperty(property) > 0;
    } catch (RocksDBException e) {
      throw new AssertionError(e);
    }
  }

  private static CompletableFuture<Void> inBackground(Runnable call) {
    return CompletableFuture.runAsync(call, Thread.ofPlatform().daemon()::start);
  }

  private static void put(RocksStore store, int times) {
    for (int i = 0; i < times; i++) {
      put(store);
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
