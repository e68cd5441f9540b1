package io.kvorum.node.core.kv.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A transaction has the same read limit whether it is read whole, in chunks or in a dry run.
final class ReadLimitTest {
  private static final int KEYS = 20;
  private static final RangeQuery ALL = RangeQuery.of(Bytes.utf8("k"), Bytes.utf8("l"));

  @AutoClose private static final ReadView VIEW = twentyMegabytes();

  private static ReadView twentyMegabytes() {
    KvStateMachine kv = KvStateMachine.open(new MemoryStore());
    for (int i = 1; i <= KEYS + 1; i++) {
      var put = Command.Put.of(Bytes.utf8("k" + i % KEYS), Bytes.wrap(new byte[1 << 20]));
      kv.apply(List.of(new Committed.CommandEntry(i, 1, CommandCodec.encode(i, put))))
          .view()
          .close();
    }
    return kv.view();
  }

  static Stream<RangeQuery> readsOfAllValues() {
    return Stream.of(
        ALL,
        ALL.withLimit(KEYS),
        ALL.withRevision(KEYS + 1),
        ALL.withSort(RangeQuery.SortOrder.DESCEND, RangeQuery.SortTarget.KEY),
        ALL.withSort(RangeQuery.SortOrder.ASCEND, RangeQuery.SortTarget.MOD),
        ALL.withSort(RangeQuery.SortOrder.ASCEND, RangeQuery.SortTarget.VALUE).withKeysOnly(),
        ALL.withFilter(new RangeQuery.RevisionFilter(1, 0, 0, 0)));
  }

  @ParameterizedTest
  @MethodSource("readsOfAllValues")
  void valuesOfTheStore_mayBeRead25Times_butNot28(RangeQuery query) {
    assertThat(areTooMuchWork(query, 25)).containsOnly(false);
    assertThat(areTooMuchWork(query, 28)).containsOnly(true);
  }

  static Stream<RangeQuery> cheapReads() {
    return Stream.of(
        ALL.withKeysOnly(),
        ALL.withCountOnly(),
        ALL.withLimit(1),
        ALL.withFilter(new RangeQuery.RevisionFilter(Long.MAX_VALUE, 0, 0, 0)));
  }

  @ParameterizedTest
  @MethodSource("cheapReads")
  void valuesThatAreNotRead_doNotCount(RangeQuery query) {
    assertThat(areTooMuchWork(query, 100)).containsOnly(false);
  }

  @Test
  void valueThatTheTransactionPuts_countsEachTimeThatItIsRead() {
    RangeQuery own = RangeQuery.of(Bytes.utf8("new"), Bytes.EMPTY);
    RangeQuery byValue =
        own.withSort(RangeQuery.SortOrder.ASCEND, RangeQuery.SortTarget.VALUE).withKeysOnly();

    assertThat(isTooMuchWorkAfterPut(own, 500)).isFalse();
    assertThat(isTooMuchWorkAfterPut(own, 600)).isTrue();
    assertThat(isTooMuchWorkAfterPut(byValue, 600)).isTrue();
    assertThat(isTooMuchWorkAfterPut(own.withKeysOnly(), 600)).isFalse();
    assertThat(isTooMuchWorkAfterPut(own.withCountOnly(), 600)).isFalse();
  }

  private static boolean isTooMuchWorkAfterPut(RangeQuery query, int times) {
    var branch = new ArrayList<Operation>(Collections.nCopies(times, query));
    branch.addFirst(Command.Put.of(query.key(), Bytes.wrap(new byte[1 << 20])));
    return TxnDryRun.isTooMuchWork(new Command.Txn(List.of(), branch, List.of()), VIEW);
  }

  private static List<Boolean> areTooMuchWork(RangeQuery query, int times) {
    var txn = new Command.Txn(List.of(), Collections.nCopies(times, query), List.of());
    Outcome whole =
        VIEW.txn(
            txn,
            (view, range) -> view.range(range, new PageCounts(), ResponseBudget.ENDLESS, _ -> {}));
    Outcome inChunks =
        VIEW.txn(
            txn,
            (view, range) ->
                new RangeScan(range, view.revisionOf(range)).measure(view, ResponseBudget.ENDLESS));
    return List.of(
        whole instanceof Outcome.TooMuchWork,
        inChunks instanceof Outcome.TooMuchWork,
        TxnDryRun.isTooMuchWork(txn, VIEW));
  }
}
