package io.kvorum.node.core.kv.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.RandomCommands;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Lease;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.HistoryWalk;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// A store filled from another one's history answers as that one does.
final class HistoryImportTest {

  private static final int COMMANDS = 400;

  @Test
  void importedStore_readsAsTheOriginal() {
    Seeds.forEach(
        20,
        random -> {
          var original = new MemoryStore();
          KvStateMachine kv = KvStateMachine.open(original);
          var commands = new RandomCommands(random);
          var compaction = new Compaction(original);
          long revision = 1;
          for (int i = 1; i <= COMMANDS; i++) {
            byte[] command = CommandCodec.encode(i, commands.next(revision));
            try (ReadView view =
                kv.apply(List.of(new Committed.CommandEntry(i, 1, command))).view()) {
              revision = view.revision();
            }
            if (random.nextInt(4) == 0) {
              compaction.step(1 + random.nextInt(10));
            }
          }
          MemoryStore copy = imported(kv);
          assertSame(kv, KvStateMachine.open(copy));
          finish(original);
          finish(copy);
          assertSame(kv, KvStateMachine.open(copy));
        });
  }

  /// More changes than one write holds, and more keys than one bucket of the counts.
  @Test
  void manyKeys_areCountedInEveryRange() {
    var random = new SplittableRandom(1);
    KvStateMachine kv = KvStateMachine.open(new MemoryStore());
    var entries = new ArrayList<Committed>();
    for (int i = 1; i <= 6_000; i++) {
      Bytes key = Bytes.utf8("k" + random.nextInt(4_000));
      Command command =
          random.nextInt(5) == 0
              ? new Command.DeleteRange(key, Bytes.EMPTY, false)
              : Command.Put.of(key, Bytes.utf8("v" + i));
      entries.add(new Committed.CommandEntry(i, 1, CommandCodec.encode(i, command)));
    }
    try (ReadView expected = kv.apply(entries).view();
        ReadView found = KvStateMachine.open(imported(kv)).view()) {
      assertThat(found.hash(0)).isEqualTo(expected.hash(0));
      for (int digit = 0; digit < 10; digit++) {
        RangeQuery count = RangeQuery.of(Bytes.utf8("k" + digit), Bytes.utf8("l")).withCountOnly();
        assertThat(found.range(count, new PageCounts()))
            .isEqualTo(expected.range(count, new PageCounts()));
      }
      RangeQuery few = RangeQuery.of(Bytes.utf8("k20"), Bytes.utf8("k21"));
      assertThat(found.maxRowsOf(few)).isLessThan(found.keys() / 2);
    }
  }

  @Test
  void deletionWithoutItsVersion_isKept() {
    var store = new MemoryStore();
    var filling = new HistoryImport(store);
    Bytes key = Bytes.utf8("gone");
    filling.add(new HistoryWalk.Change(0, true, KeyValue.deleted(key, 7)));
    filling.finish(List.of(), 9, 7);
    try (ReadView view = KvStateMachine.open(store).view()) {
      assertThat(view.revision()).isEqualTo(9);
      assertThat(view.keys()).isZero();
      assertThat(changes(view)).hasSize(1);
    }
  }

  private static MemoryStore imported(KvStateMachine kv) {
    var copy = new MemoryStore();
    try (ReadView view = kv.view();
        HistoryWalk history = view.history()) {
      var filling = new HistoryImport(copy);
      while (history.next()) {
        filling.add(history.change());
      }
      assertThat(filling.revision()).isEqualTo(view.revision());
      assertThat(filling.keys()).isEqualTo(view.keys());
      filling.finish(view.leases(), view.revision(), view.compactRevision());
    }
    return copy;
  }

  private static void finish(MemoryStore store) {
    var compaction = new Compaction(store);
    while (compaction.step(100)) {
      // Until nothing is left to do.
    }
  }

  private static void assertSame(KvStateMachine original, KvStateMachine copy) {
    try (ReadView expected = original.view();
        ReadView found = copy.view()) {
      assertThat(found.revision()).isEqualTo(expected.revision());
      assertThat(found.compactRevision()).isEqualTo(expected.compactRevision());
      assertThat(found.keys()).isEqualTo(expected.keys());
      assertThat(found.leases()).isEqualTo(expected.leases());
      for (Lease lease : expected.leases()) {
        assertThat(((Outcome.Attached) found.attached(lease.id(), ResponseBudget.ENDLESS)).keys())
            .isEqualTo(
                ((Outcome.Attached) expected.attached(lease.id(), ResponseBudget.ENDLESS)).keys());
      }
      assertThat(changes(found)).isEqualTo(changes(expected));
      assertThat(found.hash(0)).isEqualTo(expected.hash(0));
      for (long at = Math.max(1, expected.compactRevision()); at <= expected.revision(); at++) {
        RangeQuery all = RangeQuery.of(Bytes.utf8("\0"), Bytes.utf8("\0")).withRevision(at);
        assertThat(found.range(all, new PageCounts()))
            .isEqualTo(expected.range(all, new PageCounts()));
      }
    }
  }

  private static List<HistoryWalk.Change> changes(ReadView view) {
    var changes = new ArrayList<HistoryWalk.Change>();
    try (HistoryWalk history = view.history()) {
      while (history.next()) {
        changes.add(history.change());
      }
    }
    return changes;
  }
}
