package io.kvorum.node.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.RocksDBException;

/// The work of a compaction, a delta and a restart follows the change, not the size of the store.
/// The dead rows that this leaves in the files are bounded.
@Tag("slow")
final class CompactionWorkTest {
  private static final int VALUE_BYTES = 4_000;
  private static final int CHANGES = 200;
  private static final long CHANGE_BYTES = CHANGES * VALUE_BYTES;
  private static final long PLENTY = 1L << 40;
  private static final long SHORT = 600 << 20;

  private final SplittableRandom random = new SplittableRandom(1);
  private final Path directory;
  private RocksStore store;
  private KvStateMachine kv;
  private long revision;

  CompactionWorkTest(@TempDir Path directory) {
    this.directory = directory;
    store = RocksStore.open(directory, RocksFixture.SMALL, _ -> {});
    kv = KvStateMachine.open(store);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void work_followsTheChange() throws RocksDBException {
    requireWorkOfTheChange(2_000);
  }

  @Test
  void work_followsTheChange_inAStoreOfTenTimesTheSize() throws RocksDBException {
    requireWorkOfTheChange(20_000);
  }

  private void requireWorkOfTheChange(int keys) throws RocksDBException {
    put(IntStream.range(0, keys), VALUE_BYTES);
    compact();
    settle(PLENTY);
    long before = writtenBytes();
    for (int round = 0; round < 10; round++) {
      long first = revision + 1;
      put(random.ints(CHANGES, 0, keys), VALUE_BYTES);
      store.flush();
      assertThat(readBytes(() -> readDelta(first))).as("a delta").isLessThan(2 * CHANGE_BYTES);
      assertThat(readBytes(this::compact)).as("a compaction").isLessThan(2 * CHANGE_BYTES);
      settle(PLENTY);
    }
    // The order of compactions varies. Rewriting the larger store would take 100 times the change.
    assertThat((writtenBytes() - before) / 10).isBetween(CHANGE_BYTES, 10 * CHANGE_BYTES);
    assertThat(readBytes(this::restart)).as("a restart").isLessThan(CHANGE_BYTES);
  }

  @Test
  void fewLargeValues_leaveTheDisk() {
    put(IntStream.range(0, 8), 1 << 20);
    put(IntStream.range(8, 3_000), VALUE_BYTES);
    put(IntStream.range(0, 8), 0);
    compact();
    settle(PLENTY);
    assertThat(store.bytesOnDisk()).isLessThan(13_000_000);
  }

  @Test
  void deadRows_stayUntilTheDiskIsShort_alsoAfterARestart() {
    put(IntStream.range(0, 5), 1 << 20);
    put(IntStream.range(5, 5_000), VALUE_BYTES);
    settle(PLENTY);
    put(IntStream.range(0, 5), 0);
    compact();
    settle(PLENTY);
    assertThat(store.bytesOnDisk()).isGreaterThan(25_000_000);
    restart();
    settle(SHORT);
    assertThat(store.bytesOnDisk()).isLessThan(21_000_000);
  }

  @Test
  void rowsThatAViewHasKept_leaveAfterIt() {
    put(IntStream.range(0, 8), 1 << 20);
    put(IntStream.range(0, 8), 0);
    try (ReadView _ = kv.view()) {
      compact();
      store.defragment();
      limitCompactions(SHORT);
      assertThat(store.users().now()).as("no compaction starts in vain").isOne();
      assertThat(store.bytesOnDisk()).isGreaterThan(8 << 20);
    }
    settle(PLENTY);
    assertThat(store.bytesOnDisk()).isLessThan(100_000);
  }

  @ParameterizedTest
  @CsvSource({"50000, 4000", "14000, 1000", "2548, 500", "2048, 0"})
  void limit_fallsWithTheFreeSpace(long freeMebibytes, long limitMebibytes) {
    assertThat(
            new Disk(freeMebibytes << 20, 1L << 40).deadHistoryBytes(8_000L << 20, 10_000L << 20))
        .isEqualTo(limitMebibytes << 20);
  }

  private void readDelta(long first) {
    try (ReadView view = kv.view();
        HistoryWalk changes = view.archive().changes(first)) {
      IntStream.range(0, CHANGES).forEach(_ -> assertThat(changes.next()).isTrue());
      assertThat(changes.next()).isFalse();
    }
  }

  private void restart() {
    store.close();
    store = RocksStore.open(directory, RocksFixture.SMALL, _ -> {});
    kv = KvStateMachine.open(store);
  }

  private void compact() {
    apply(new Command.Compact(revision));
    assertThat(new Compaction(store).step(Integer.MAX_VALUE)).isFalse();
  }

  private void limitCompactions(long freeBytes) {
    long retained = AppliedState.read(store.latest()).sizes().retained().cost();
    store.limitCompactions(
        freeBytes, new Disk(freeBytes, 1L << 40).deadHistoryBytes(retained, store.bytesOnDisk()));
  }

  private void settle(long freeBytes) {
    store.flush();
    Await.until(
        "the compactions end",
        Duration.ofMinutes(2),
        () -> {
          limitCompactions(freeBytes);
          return store.users().now() == 0
              && store.db().getAggregatedLongProperty("rocksdb.compaction-pending") == 0
              && store.db().getLongProperty("rocksdb.num-running-compactions") == 0;
        });
  }

  private long writtenBytes() throws RocksDBException {
    var statistics = store.db().getMapProperty(store.family(Space.HISTORY), "rocksdb.cfstats");
    String gibibytes = Objects.requireNonNull(statistics.get("compaction.Sum.WriteGB"));
    return (long) (Double.parseDouble(gibibytes) * (1 << 30));
  }

  private long readBytes(Runnable work) {
    long before = store.db().getPerfContext().getBlockReadByte();
    work.run();
    return store.db().getPerfContext().getBlockReadByte() - before;
  }

  private void put(IntStream keys, int valueBytes) {
    keys.forEach(key -> {
      var value = new byte[valueBytes];
      random.nextBytes(value);
      apply(Command.Put.of(Bytes.utf8("k" + key), Bytes.wrap(value)));
    });
  }

  private void apply(Command command) {
    long index = kv.appliedIndex() + 1;
    var entry = new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command));
    try (ReadView view = kv.apply(List.of(entry)).view()) {
      revision = view.revision();
    }
  }
}
