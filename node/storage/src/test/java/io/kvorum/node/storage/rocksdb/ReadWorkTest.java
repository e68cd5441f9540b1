package io.kvorum.node.storage.rocksdb;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeQuery.SortOrder;
import io.kvorum.node.core.kv.model.RangeQuery.SortTarget;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.HashScope;
import io.kvorum.node.core.kv.read.KeyValueFormat;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.RangeScan;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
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
  private final PageCounts pageCounts = new PageCounts();
  private final RocksStore store;
  private KvStateMachine kv;

  /// @param bytes what was read from files
  /// @param rows the steps from one unflushed row to the next, dead or not
  /// @param lookups the reads of single rows
  private record Work(long bytes, long rows, long lookups) {}

  /// Replaces the count of the store, which depends on a clock.
  private long slowReads;

  ReadWorkTest(@TempDir Path directory) {
    store = RocksStore.open(directory, StoreSettings.DEFAULT, _ -> {});
    kv = KvStateMachine.open(withOwnSlowReads());
  }

  private KvStore withOwnSlowReads() {
    return (KvStore)
        Proxy.newProxyInstance(
            KvStore.class.getClassLoader(),
            new Class<?>[] {KvStore.class},
            (_, method, arguments) ->
                method.getName().equals("slowReads") ? slowReads : method.invoke(store, arguments));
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

  @Test
  void list_leavesMostOfItsValuesOutOfTheCache_butAShortRangeDoesNot() {
    putAll(2_000, 5_000);
    store.flush();
    RangeQuery few = RangeQuery.of(key(0), key(50));

    read(few, 50);
    assertThat(read(few, 50).bytes()).isZero();
    read(ALL, 2_000);
    assertThat(read(ALL, 2_000).bytes()).isBetween(8_000_000L, 9_600_000L);
  }

  /// The long keys do not fit into the buffer beside their values.
  @Test
  void list_returnsEachValue_wholeAndInChunks() {
    var puts = new ArrayList<Command>();
    for (int i = 0; i < 300; i++) {
      Bytes key = Bytes.wrap(Arrays.copyOf(key(i).array(), i % 7 == 0 ? 5_000 : 8));
      puts.add(put(key, random.nextInt(3_000)));
    }
    apply(puts);
    store.flush();

    try (ReadView view = kv.view()) {
      List<KeyValue> listed = ((Outcome.Ranged) view.range(ALL, pageCounts)).result().kvs();
      assertThat(listed)
          .<Command>map(found -> Command.Put.of(found.key(), found.value()))
          .isEqualTo(puts);

      var scan = new RangeScan(ALL, view.revision());
      var chunks = new ByteArrayOutputStream();
      assertThat(scan.measure(view, ResponseBudget.ENDLESS)).isInstanceOf(Outcome.Ranged.class);
      assertThat(scan.maybeWrite(view, KeyValueFormat.KVS_TAG, Integer.MAX_VALUE, chunks::write))
          .isTrue();
      String written = chunks.toString(ISO_8859_1);
      int at = 0;
      for (KeyValue found : listed) {
        at = written.indexOf(new String(found.value().array(), ISO_8859_1), at);
        assertThat(at).isNotNegative();
      }
    }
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
  void pastRange_passesNoMoreDeletedKeysThanThereAreRevisionsSince() {
    putAll(6_000, 0);
    long revision = apply(List.of(new Command.DeleteRange(ALL.key(), ALL.rangeEnd(), false)));
    apply(Collections.nCopies(2_100, put(Bytes.utf8("other"), 0)));
    assertThat(read(ALL.withRevision(revision), 0).rows()).isLessThan(2 * 2_100 + 100);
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
  void nextCountOfARange_passesNoKey_alsoAfterWrites() {
    putAll(2_000, 10);
    read(ALL.withCountOnly(), 2_000);
    apply(
        List.of(
            put(key(1), 10),
            put(key(2_000), 10),
            put(key(2_001), 10),
            put(Bytes.utf8("other"), 10),
            new Command.DeleteRange(key(7), Bytes.EMPTY, false)));
    assertThat(read(ALL.withCountOnly(), 2_001).rows()).isZero();
    assertThat(read(ALL.withLimit(1), 2_001).rows()).isOne();
  }

  @Test
  void laterPages_doNotCountAgain_alsoWithTheLongestKeys() {
    List<Bytes> keys =
        IntStream.range(0, 20)
            .mapToObj(i -> Bytes.wrap(Arrays.copyOf(key(i).array(), KeyValue.MAX_KEY_BYTES)))
            .toList();
    apply(keys.stream().<Command>map(key -> put(key, 10)).toList());
    read(ALL.withLimit(1), 20);
    assertThat(read(ALL.withLimit(1).withKey(keys.getFirst().next()), 19).rows()).isOne();
  }

  @Test
  void lastKey_isTheOnlyOneWhoseVersionIsRead() {
    putAll(100, 10);
    putAll(100, 10);
    RangeQuery last = ALL.withSort(SortOrder.DESCEND, SortTarget.KEY).withLimit(1);
    assertThat(read(last.withRevision(101), 100).lookups()).isOne();
  }

  @Test
  void sortedRange_looksUpNoEmptyValue() {
    putAll(100, 0);
    assertThat(read(OLDEST.withLimit(0), 100).lookups()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"VALUE, 0", "MOD, 100"})
  void sortedRangeInChunks_looksUpOnlyTheValuesThatItDropped(SortTarget target, long lookups) {
    putAll(100, 10);
    Work work =
        work(
            100,
            view -> {
              var scan = new RangeScan(ALL.withSort(SortOrder.ASCEND, target), view.revision());
              Outcome outcome = scan.measure(view, ResponseBudget.ENDLESS);
              assertThat(
                      scan.maybeWrite(
                          view, KeyValueFormat.KVS_TAG, Integer.MAX_VALUE, (_, _, _) -> {}))
                  .isTrue();
              return outcome;
            });
    assertThat(work.lookups()).isEqualTo(lookups);
  }

  @Test
  void overwrittenRows_askForAFlush_onceTheyHaveCostAsMuch() {
    putAll(1_000, 10);
    IntStream.range(0, 300).forEach(_ -> read(ALL, 1_000));
    assertThat(store.isSlowedByDeadRows()).as("no row is dead").isFalse();
    IntStream.range(0, 5).forEach(_ -> putAll(1_000, 10));
    read(ALL, 1_000);
    assertThat(store.isSlowedByDeadRows()).as("one read").isFalse();
    IntStream.range(0, 60).forEach(_ -> read(ALL, 1_000));
    assertThat(store.isSlowedByDeadRows()).isTrue();
    store.requestFlush();
    assertThat(store.isSlowedByDeadRows()).isFalse();
  }

  @Test
  void hash_endsWhenItIsNotWantedAnyMore() {
    putAll(100, 10);
    var asked = new AtomicInteger();
    try (ReadView view = kv.view()) {
      assertThat(view.hash(0, HashScope.ALL, () -> asked.incrementAndGet() < 10)).isEmpty();
    }
    assertThat(asked).hasValue(10);
  }

  @ParameterizedTest
  @CsvSource({"10", "4000"})
  void hash_looksUpOnlyTheReplacedVersions(int valueBytes) {
    putAll(1_000, valueBytes);
    putAll(20, valueBytes);
    apply(List.of(new Command.Compact(1_010)));
    try (ReadView view = kv.view()) {
      assertThat(work(() -> view.hash(0)).lookups()).isBetween(20L, 30L);
    }
  }

  @ParameterizedTest
  @CsvSource({"1000", "10000"})
  void partialHash_readsTheChangesAndItsSlice(int keys) {
    putAll(keys, 10);
    putAll(20, 10);
    var scope = new HashScope(keys + 2, 500, 100 * Rows.cost(key(0), 10));
    try (ReadView view = kv.view()) {
      Work work = work(() -> assertThat(view.hash(0, scope, () -> true)).isPresent());
      assertThat(work).isEqualTo(new Work(0, 120, 120));
    }
  }

  @Test
  void updatesThatWereReadAhead_lookUpNothing() {
    putAll(100, 4_000);
    store.flush();
    slowReads = 10;
    putAll(1, 4_000);
    List<Committed> updates = expectUpdates();

    while (kv.readAhead().waiting() > 0) {
      kv.readAhead().readNext();
    }

    assertThat(work(() -> kv.apply(updates).view().close())).isEqualTo(new Work(0, 0, 0));
  }

  @Test
  void readingAhead_endsWhileNoReadIsSlow() {
    slowReads = 1_000;
    putAll(100, 4_000);
    store.flush();
    for (int round = 0; round < 50; round++) {
      List<Committed> updates = expectUpdates();
      while (kv.readAhead().waiting() > 0) {
        kv.readAhead().readNext();
      }
      kv.apply(updates).view().close();
    }

    var _ = expectUpdates();

    assertThat(kv.readAhead().waiting()).isZero();
  }

  @Test
  void oneSlowRead_paysForOneLargeTransactionOfCachedKeys() {
    kv = KvStateMachine.open(withOwnSlowReads(), ApplyBounds.within(16 << 20, 1 << 20));
    slowReads = 1;
    putAll(100, 10);
    List<Operation> puts =
        IntStream.range(0, 100).<Operation>mapToObj(i -> put(key(i), 10)).toList();
    assertThat(entries(Collections.nCopies(16, new Command.Txn(List.of(), puts, List.of()))))
        .allMatch(entry -> kv.readAhead().maybeAdd((Committed.CommandEntry) entry));
    assertThat(kv.readAhead().waiting()).isEqualTo(16);

    kv.readAhead().readNext();

    assertThat(kv.readAhead().waiting()).isZero();
  }

  private List<Committed> expectUpdates() {
    List<Committed> updates =
        entries(IntStream.range(0, 100).<Command>mapToObj(i -> put(key(i), 4_000)).toList());
    assertThat(updates).allMatch(entry -> kv.readAhead().maybeAdd((Committed.CommandEntry) entry));
    return updates;
  }

  @Test
  void revocation_looksUpOnlyTheLeaseAndItsUpdatedKeys() {
    kv.readPreviousOf(_ -> false);
    apply(List.of(new Command.LeaseGrant(1, 60)));
    apply(
        IntStream.range(0, 103)
            .<Command>mapToObj(i -> new Command.Put(key(i % 100), key(i), 1, false, false, false))
            .toList());

    assertThat(work(() -> apply(List.of(new Command.LeaseRevoke(1)))).lookups()).isEqualTo(1 + 3);
  }

  private Work read(RangeQuery query, long count) {
    return work(count, view -> view.range(query, pageCounts));
  }

  private Work work(long count, Function<ReadView, Outcome> read) {
    return work(() -> {
      try (ReadView view = kv.view()) {
        assertThat(((Outcome.Ranged) read.apply(view)).result().count()).isEqualTo(count);
      }
    });
  }

  private Work work(Runnable action) {
    PerfContext counters = store.db().getPerfContext();
    long bytes = counters.getBlockReadByte();
    long lookups = counters.getFromMemtableCount();
    long rows = counters.getNextOnMemtableCount();
    action.run();
    return new Work(
        counters.getBlockReadByte() - bytes,
        counters.getNextOnMemtableCount() - rows,
        counters.getFromMemtableCount() - lookups);
  }

  private void putAll(int keys, int valueBytes) {
    apply(IntStream.range(0, keys).<Command>mapToObj(i -> put(key(i), valueBytes)).toList());
  }

  private Command.Put put(Bytes key, int valueBytes) {
    var value = new byte[valueBytes];
    random.nextBytes(value);
    return Command.Put.of(key, Bytes.wrap(value));
  }

  private static Bytes key(int number) {
    return Bytes.utf8("q/" + (100_000 + number % 100_000));
  }

  /// Returns the revision.
  private long apply(List<Command> commands) {
    try (ReadView view = kv.apply(entries(commands)).view()) {
      return view.revision();
    }
  }

  private List<Committed> entries(List<Command> commands) {
    var entries = new ArrayList<Committed>();
    for (Command command : commands) {
      long index = kv.appliedIndex() + entries.size() + 1;
      entries.add(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command)));
    }
    return entries;
  }
}
