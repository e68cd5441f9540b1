package io.kvorum.node.core.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.Tenant;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.Rows;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Applying reads and writes no large data that nobody needs.
final class ApplyCostTest {
  private static final Bytes KEY = Bytes.utf8("k");
  private static final Bytes LARGE = Bytes.wrap(new byte[100_000]);

  private final MemoryStore store = new MemoryStore();
  private KvStateMachine kv = KvStateMachine.open(store, new ApplyBounds(64 << 10, 8 << 20, 0));

  static Stream<Command> replacements() {
    var put = Command.Put.of(KEY, KEY);
    var unchanged =
        new Compare(KEY, Bytes.EMPTY, Compare.Target.MOD, Compare.Result.EQUAL, 2, Bytes.EMPTY);
    return Stream.of(
        put,
        new Command.Txn(List.of(unchanged), List.of(put), List.of()),
        new Command.DeleteRange(KEY, Bytes.EMPTY, false),
        new Command.DeleteRange(KEY, Bytes.utf8("l"), false),
        new Command.LeaseRevoke(1));
  }

  /// The value's row is taken away, so reading it would fail.
  @ParameterizedTest
  @MethodSource("replacements")
  void unwatchedValue_isNotRead(Command replacement) {
    kv.readPreviousOf(KeyRange.single(Bytes.utf8("other")));
    apply(new Command.LeaseGrant(1, 60));
    apply(new Command.Put(KEY, LARGE, 1, false, false, false));
    KvStore.Batch batch = store.newBatch();
    batch.delete(KvStore.Space.HISTORY, Rows.historyKey(2, 0));
    store.write(batch);

    assertThat(apply(replacement).events()).singleElement().matches(Event::lacksPrevious);
  }

  /// Both rows of the key are taken away.
  @Test
  void recentlyWrittenKey_needsNoLookup_evenForItsEvent() {
    kv = KvStateMachine.open(store, ApplyBounds.within(1 << 20, 1 << 20));
    Bytes pod = Bytes.wrap(new byte[8_000]);
    apply(Command.Put.of(KEY, pod));
    KvStore.Batch batch = store.newBatch();
    batch.delete(KvStore.Space.LIVE, KEY.array());
    batch.delete(KvStore.Space.HISTORY, Rows.historyKey(2, 0));
    store.write(batch);

    assertThat(apply(Command.Put.of(KEY, KEY)).events())
        .singleElement()
        .matches(event -> event.previous() != null && event.previous().value().equals(pod));
  }

  @Test
  void event_sharesItsValueWithTheEntry_andCountsAllOfIt() {
    byte[] entry = CommandCodec.encode(1, Command.Put.of(KEY, LARGE));

    AppliedBatch applied = kv.apply(List.of(new Committed.CommandEntry(1, 1, entry)));
    applied.view().close();

    var copy = new Event(Event.Kind.PUT, new KeyValue(KEY, 2, 2, 1, 0, LARGE), null);
    assertThat(applied.events())
        .singleElement()
        .isEqualTo(copy)
        .satisfies(event -> assertThat(event.current().value().backingArray()).isSameAs(entry))
        .returns(copy.bytes() + entry.length - LARGE.length(), Event::bytes);
  }

  @Test
  void largeTransaction_isNotWrittenInParts() {
    List<Operation> puts =
        IntStream.range(0, 10)
            .<Operation>mapToObj(i -> Command.Put.of(Bytes.utf8("k" + i), LARGE))
            .toList();

    assertThat(apply(new Command.Txn(List.of(), puts, List.of())).events())
        .as("an entry in parts has no events")
        .hasSize(10);
  }

  @Test
  void smallResponse_needsNoneOfTheBatchsMemory() {
    var swap = new Command.Put(KEY, LARGE, 0, true, false, false);
    apply(Command.Put.of(KEY, KEY));

    assertThat(apply(swap).outcomes().getFirst()).isInstanceOf(Outcome.PutDone.class);
    assertThat(apply(swap).outcomes().getFirst()).isInstanceOf(Outcome.ResponseOmitted.class);
  }

  @Test
  void keysOfALease_areCheckedRangeByRange() {
    apply(new Command.LeaseGrant(1, 60));
    apply(new Command.LeaseGrant(2, 60));
    for (String key : List.of("a", "a1", "b", "d1", "z")) {
      apply(new Command.Put(Bytes.utf8(key), KEY, key.equals("z") ? 2 : 1, false, false, false));
    }

    assertThat(isWithin("a", "b", "d")).isTrue();
    assertThat(isWithin("")).isTrue();
    assertThat(isWithin("a", "d")).isFalse();
    assertThat(isWithin("a", "b", "c")).isFalse();
    assertThat(isWithin()).isFalse();
  }

  private boolean isWithin(String... prefixes) {
    List<KeyRange> ranges =
        Stream.of(prefixes).map(prefix -> new Tenant(Bytes.utf8(prefix), 0).range()).toList();
    return MetaRows.allWithin(
        store.latest(),
        1,
        key -> ranges.stream().filter(range -> range.wants(key)).findAny().orElse(null));
  }

  private AppliedBatch apply(Command command) {
    AppliedBatch applied =
        kv.apply(
            List.of(
                new Committed.CommandEntry(
                    kv.appliedIndex() + 1, 1, CommandCodec.encode(1, command))));
    applied.view().close();
    return applied;
  }
}
