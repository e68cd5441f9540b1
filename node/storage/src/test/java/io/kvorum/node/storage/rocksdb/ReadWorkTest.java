package io.kvorum.node.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeQuery.SortOrder;
import io.kvorum.node.core.kv.model.RangeQuery.SortTarget;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.PerfContext;

/// The work of a read follows its answer, not what lies beside it. RocksDB counts that work.
final class ReadWorkTest {
  private static final int LARGE_BYTES = 200_000;
  private static final int CHURN = 3_000;
  private static final RangeQuery ALL = RangeQuery.of(Bytes.utf8("q/"), Bytes.utf8("q0"));
  private static final RangeQuery OLDEST =
      ALL.withSort(SortOrder.ASCEND, SortTarget.CREATE).withLimit(1);

  private final Random random = new Random(1);
  private final RocksStore store;
  private final KvStateMachine kv;

  /// @param bytes what was read from files
  /// @param rows the steps from one unflushed row to the next, dead or not
  private record Work(long bytes, long rows) {}

  ReadWorkTest(@TempDir Path folder) {
    store = RocksStore.open(folder, StoreSettings.DEFAULT, _ -> {});
    kv = KvStateMachine.open(store);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void smallValues_areReadWithoutTheLargeOnesBetweenThem() {
    for (int i = 0; i < 10; i++) {
      apply(List.of(put(key(i), 600), put(Bytes.utf8("large" + i), LARGE_BYTES)));
    }
    store.flush();
    assertThat(read(ALL, 10).bytes()).isBetween(6_000L, 12_000L);
  }

  @Test
  void largeValues_areReadOnlyIfTheyAreReturned() {
    putAll(10, LARGE_BYTES);
    store.flush();
    assertThat(read(RangeQuery.of(key(1)).withCountOnly(), 1).bytes()).isLessThan(4_000);
    assertThat(read(RangeQuery.of(key(2)).withKeysOnly(), 1).bytes()).isLessThan(4_000);
    assertThat(read(OLDEST, 10).bytes() / LARGE_BYTES).isOne();
  }

  /// A stride of 1 makes a queue, and a large one the scattered keys of a lock.
  @ParameterizedTest
  @CsvSource({"0, 1", "5, 1", "5, 7919", "1500, 1"})
  void deletedKeys_areNotPassed(int backlog, int stride) {
    long revision = 0;
    for (int i = 0; i < CHURN + backlog; i++) {
      revision = apply(List.of(put(key(i * stride), 10)));
      if (i >= backlog) {
        revision =
            apply(
                List.of(new Command.DeleteRange(key((i - backlog) * stride), Bytes.EMPTY, false)));
      }
    }
    apply(List.of(put(Bytes.utf8("other"), 10)));
    for (RangeQuery query :
        List.of(ALL, ALL.withLimit(1), ALL.withCountOnly(), OLDEST, ALL.withRevision(revision))) {
      assertThat(read(query, backlog).rows()).as("%s", query).isLessThan(backlog + 100);
    }
  }

  @Test
  void count_passesNoKeyOutsideItsRange() {
    putAll(2_000, 10);
    for (int first = 0; first < 2_000; first += 50) {
      assertThat(read(RangeQuery.of(key(first), key(first + 50)).withCountOnly(), 50).rows())
          .isLessThanOrEqualTo(50);
    }
  }

  @Test
  void overwrittenRows_askForAFlush_onceTheyHaveCostAsMuch() {
    putAll(1_000, 10);
    IntStream.range(0, 300).forEach(_ -> read(ALL.withCountOnly(), 1_000));
    assertThat(store.isSlowedByDeadRows()).as("no row is dead").isFalse();
    IntStream.range(0, 5).forEach(_ -> putAll(1_000, 10));
    read(ALL, 1_000);
    assertThat(store.isSlowedByDeadRows()).as("one read").isFalse();
    IntStream.range(0, 60).forEach(_ -> read(ALL.withCountOnly(), 1_000));
    assertThat(store.isSlowedByDeadRows()).isTrue();
    store.requestFlush();
    assertThat(store.isSlowedByDeadRows()).isFalse();
  }

  private Work read(RangeQuery query, long count) {
    PerfContext counters = store.db().getPerfContext();
    long bytes = counters.getBlockReadByte();
    long rows = counters.getNextOnMemtableCount();
    try (ReadView view = kv.view()) {
      assertThat(((Outcome.Ranged) view.range(query, new PageCounts())).result().count())
          .isEqualTo(count);
    }
    return new Work(counters.getBlockReadByte() - bytes, counters.getNextOnMemtableCount() - rows);
  }

  private void putAll(int keys, int valueBytes) {
    apply(IntStream.range(0, keys).mapToObj(i -> put(key(i), valueBytes)).toList());
  }

  private Command put(Bytes key, int valueBytes) {
    var value = new byte[valueBytes];
    random.nextBytes(value);
    return Command.Put.of(key, Bytes.wrap(value));
  }

  private static Bytes key(int number) {
    return Bytes.utf8("q/" + (100_000 + number % 100_000));
  }

  /// Returns the revision.
  private long apply(List<Command> commands) {
    var entries = new ArrayList<Committed>();
    for (Command command : commands) {
      long index = kv.appliedIndex() + entries.size() + 1;
      entries.add(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command)));
    }
    try (ReadView view = kv.apply(entries).view()) {
      return view.revision();
    }
  }
}
