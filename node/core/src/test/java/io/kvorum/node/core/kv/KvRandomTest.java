package io.kvorum.node.core.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.apply.AppliedBatch;
import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.Compaction;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.apply.ResponseBudgets;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.EventQuery;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.HashScope;
import io.kvorum.node.core.kv.read.HistoryWalkTest;
import io.kvorum.node.core.kv.read.PageCounts;
import io.kvorum.node.core.kv.read.PastWrite;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.PartialEntry;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import io.kvorum.node.core.kv.store.WouldWaitException;
import io.kvorum.testkit.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The state machine against one that is obviously right, over random commands.
final class KvRandomTest {

  private static final int COMMANDS = 300;
  private static final RangeQuery ALL = RangeQuery.of(KvScript.bytes("\0"), KvScript.bytes("\0"));
  private static final long EMPTY_BYTES = 4_096;

  @Test
  void apply_andEveryRead_agreeWithTheSlowOne() {
    Seeds.forEach(8, random -> compareWithTheSlowOne(new MemoryStore(), random));
  }

  @ParameterizedTest
  @EnumSource
  void plantedBug_isFound(FaultyStore.Bug bug) {
    assertThatThrownBy(() ->
            LongStream.rangeClosed(1, 8)
                .forEach(seed ->
                    compareWithTheSlowOne(FaultyStore.with(bug), new SplittableRandom(seed))))
        .isInstanceOfAny(AssertionError.class, Invariant.Violation.class);
  }

  @Test
  void responseFromTheHistory_isThatOfTheWrite_unlessItIsCompacted() {
    Seeds.forEach(
        8,
        random -> {
          KvStateMachine kv = KvStateMachine.open(new MemoryStore());
          var commands = new RandomCommands(random);
          var recent = new ArrayList<Map.Entry<Operation, Outcome.OperationSuccess>>();
          long revision = 1;
          for (int i = 1; i <= COMMANDS; i++) {
            Command command = commands.next(revision);
            AppliedBatch applied =
                kv.apply(
                    List.of(new Committed.CommandEntry(i, 1, CommandCodec.encode(i, command))));
            if (command instanceof Operation write
                && applied.outcomes().getFirst() instanceof Outcome.OperationSuccess done) {
              recent.addFirst(Map.entry(write, done));
            }
            try (ReadView view = applied.view()) {
              revision = view.revision();
              if (applied.outcomes().getFirst() instanceof Outcome.Compacted) {
                var compacted = new Outcome.RevisionCompacted(view.compactRevision());
                recent.removeIf(write -> readAgain(view, write).equals(compacted));
              }
              recent.stream()
                  .limit(5)
                  .forEach(write ->
                      assertThat(readAgain(view, write))
                          .as("%s", write.getKey())
                          .isEqualTo(write.getValue()));
            }
          }
        });
  }

  @Test
  void responseFromTheHistory_showsAKeyBetweenItsPutAndItsDeletion() {
    var read = RangeQuery.of(Bytes.utf8("a"), Bytes.utf8("z"));
    var put = Command.Put.of(Bytes.utf8("k"), Bytes.utf8("v"));
    var delete = new Command.DeleteRange(read.key(), read.rangeEnd(), true);
    var putting = new Command.Txn(List.of(), List.of(read, put, read), List.of());
    var deleting = new Command.Txn(List.of(), List.of(delete, read, delete), List.of());
    var txn = new Command.Txn(List.of(), List.of(putting, deleting), List.of());

    AppliedBatch applied =
        KvStateMachine.open(new MemoryStore())
            .apply(List.of(new Committed.CommandEntry(1, 1, CommandCodec.encode(1, txn))));

    var done = (Outcome.OperationSuccess) applied.outcomes().getFirst();
    try (ReadView view = applied.view()) {
      assertThat(readAgain(view, Map.entry(txn, done))).isEqualTo(done);
    }
  }

  private static Outcome readAgain(
      ReadView view, Map.Entry<Operation, Outcome.OperationSuccess> write) {
    return new PastWrite(
            view,
            Outcome.ResponseOmitted.of(write.getValue()),
            (from, range) -> range.read(from, ResponseBudget.ENDLESS))
        .read(write.getKey());
  }

  private static void compareWithTheSlowOne(KvStore store, RandomGenerator random) {
    var slow = new ReferenceKv();
    KvStateMachine kv = KvStateMachine.open(store, bounds(random));
    var commands = new RandomCommands(random);
    var compaction = new Compaction(store);
    var counts = new PageCounts();
    ReadView old = kv.view();
    Outcome oldHash = old.hash(0);
    for (int i = 1; i <= COMMANDS; i++) {
      Command command = commands.next(slow.revision());
      long before = slow.revision();
      AppliedBatch applied =
          apply(kv, List.of(new Committed.CommandEntry(i, 1, CommandCodec.encode(i, command))));

      assertThat(applied.outcomes().getFirst()).as("%s", command).isEqualTo(slow.apply(command));
      if (applied.events() != null) {
        assertThat(applied.events())
            .isEqualTo(slow.events(before + 1, slow.revision(), KeyRange.ALL));
      }
      if (random.nextInt(5) == 0) {
        compaction.step(1 + random.nextInt(30));
      }
      try (ReadView view = applied.view()) {
        RangeQuery query = commands.query(slow.revision());
        assertThat(view.range(query, counts)).as("%s", query).isEqualTo(slow.range(query));
        RangeQuery past =
            ALL.withRevision(
                random.nextLong(Math.max(1, slow.compactRevision()), slow.revision() + 1));
        assertThat(view.range(past, counts)).as("%s", past).isEqualTo(slow.range(past));
        assertThat(view.keys()).isEqualTo(slow.at(slow.revision()).size());
        assertThat(view.liveBytes())
            .isEqualTo(
                EMPTY_BYTES
                    + slow.at(slow.revision()).values().stream()
                        .mapToLong(live -> Rows.cost(live.key(), live.value().length()))
                        .sum());
        events(view, slow, random);
      }
      if (i % 50 == 0) {
        assertThat(old.hash(0)).as("a view that compactions have passed").isEqualTo(oldHash);
        old.close();
        old = kv.view();
        oldHash = old.hash(0);
      }
    }
    old.close();
  }

  /// Applies as a member does: at once if possible. A rejected attempt must leave no trace.
  private static AppliedBatch apply(KvStateMachine kv, List<Committed> batch) {
    try {
      return kv.applyAtOnce(batch, ResponseBudgets.NONE);
    } catch (WouldWaitException _) {
      return kv.apply(batch);
    }
  }

  /// Every other time so narrow that whatever has two changes is written in parts.
  private static ApplyBounds bounds(RandomGenerator random) {
    return random.nextBoolean()
        ? new ApplyBounds(16 << 20, 32 << 20, 1 << 20, random.nextInt(40), random.nextInt(5_000))
        : new ApplyBounds(
            1 + random.nextInt(300),
            random.nextInt(5_000),
            1 << 20,
            random.nextInt(4),
            random.nextInt(500));
  }

  private static void events(ReadView view, ReferenceKv slow, RandomGenerator random) {
    long from = random.nextLong(Math.max(0, slow.compactRevision()), slow.revision() + 1);
    var bounds = new EventQuery.Bounds(1 + random.nextInt(5), 1 << 20, 1 + random.nextInt(20));
    List<Event> seen = new ArrayList<>();
    boolean inParts = random.nextBoolean();
    int sub = 0;
    for (long next = from; next <= slow.revision(); ) {
      var query = new EventQuery(next, sub, Long.MAX_VALUE, KeyRange.ALL, bounds, true, inParts);
      switch (view.events(query)) {
        case Outcome.EventPage(_, List<Event> events, long nextRevision, int nextSub) -> {
          assertThat(nextRevision > next || (inParts && nextSub > sub)).isTrue();
          seen.addAll(events);
          next = nextRevision;
          sub = nextSub;
        }
        case Outcome.RevisionOversized(long revision) -> {
          assertThat(revision).isEqualTo(next);
          assertThat(inParts).isFalse();
          inParts = true;
        }
        case Outcome other -> throw new AssertionError("no events but " + other);
      }
    }
    assertThat(visible(seen, slow))
        .isEqualTo(visible(slow.events(from, slow.revision(), KeyRange.ALL), slow));
  }

  /// What a watch from the compact revision on may still rely on: at the revision itself, the puts
  /// that are gone by the end of it may be missing; what lived before the first readable revision
  /// is not shown.
  private static List<Event> visible(List<Event> events, ReferenceKv slow) {
    return events.stream()
        .filter(event -> event.revision() > slow.compactRevision())
        .map(event ->
            event.revision() - 1 < slow.compactRevision()
                ? new Event(event.kind(), event.current(), null)
                : event)
        .toList();
  }

  @Test
  void batchesCrashesAndRemoval_makeNoDifference() {
    Seeds.forEach(
        8,
        random -> {
          List<Committed> log = log(random);
          KvStateMachine plain = KvStateMachine.open(new MemoryStore());
          List<Outcome> outcomes = new ArrayList<>();
          for (Committed entry : log) {
            AppliedBatch applied = plain.apply(List.of(entry));
            outcomes.addAll(applied.outcomes());
            applied.view().close();
          }
          var store = new MemoryStore();
          ApplyBounds bounds = bounds(random);
          KvStateMachine kv = KvStateMachine.open(store, bounds);
          while (kv.appliedIndex() < log.size()) {
            int from = (int) Math.max(0, kv.appliedIndex() - random.nextInt(3));
            int to = Math.min(log.size(), (int) kv.appliedIndex() + 1 + random.nextInt(40));
            AppliedBatch applied = apply(kv, log.subList(from, to));
            for (int i = from; i < to; i++) {
              Outcome outcome = applied.outcomes().get(i - from);
              if (!(outcome instanceof Outcome.AlreadyApplied)) {
                assertThat(outcome).isEqualTo(outcomes.get(i));
              }
            }
            assertThat(
                    applied.view().present().counts().agreesWith(applied.view().present().reader()))
                .isTrue();
            applied.view().close();
            new Compaction(store).step(1 + random.nextInt(30));
            if (random.nextInt(4) == 0) {
              try (ReadView view = kv.view()) {
                HistoryWalkTest.assertWalksAgree(view);
              }
            }
            switch (random.nextInt(5)) {
              case 0 -> store.flush();
              case 1 -> {
                store = store.crash(random);
                long persisted = AppliedState.persisted(store).appliedIndex();
                boolean midway = PartialEntry.read(store.latest()) != null;
                kv = KvStateMachine.open(store, bounds);
                assertThat(kv.appliedIndex()).isEqualTo(midway ? persisted + 1 : persisted);
              }
              default -> {}
            }
          }
          try (ReadView one = plain.view();
              ReadView other = kv.view()) {
            assertThat(other.hash(0)).isEqualTo(one.hash(0));
            assertThat(other.leases()).isEqualTo(one.leases());
            assertThat(other.liveBytes()).isEqualTo(one.liveBytes());
            assertThat(other.retained()).isEqualTo(one.retained());
            assertThat(other.range(ALL, new PageCounts()))
                .isEqualTo(one.range(ALL, new PageCounts()));
          }
        });
  }

  /// Entries are applied and compacted in the middle of reads, and some hints are never committed.
  @Test
  void readingAhead_makesNoDifference() {
    Seeds.forEach(
        8,
        random -> {
          List<Committed> log = log(random);
          List<Committed> lost = log(random);
          var interruptions = new ArrayDeque<Runnable>();
          KvStore store =
              FaultyStore.interrupting(
                  () -> Optional.ofNullable(interruptions.poll()).ifPresent(Runnable::run));
          var bounds =
              new ApplyBounds(
                  1 << random.nextInt(11, 20),
                  1 << 20,
                  1 << 20,
                  random.nextInt(4),
                  random.nextInt(500));
          KvStateMachine kv = KvStateMachine.open(store, bounds);
          KvStateMachine plain = KvStateMachine.open(new MemoryStore());
          Runnable applyNext =
              () -> {
                int from = (int) kv.appliedIndex();
                List<Committed> batch =
                    log.subList(from, Math.min(COMMANDS, from + random.nextInt(4)));
                AppliedBatch applied = apply(kv, batch);
                AppliedBatch expected = plain.apply(batch);
                try (ReadView view = applied.view();
                    ReadView other = expected.view()) {
                  assertThat(applied.outcomes()).isEqualTo(expected.outcomes());
                  assertThat(applied.events()).isIn(null, expected.events());
                  assertThat(view.hash(0)).isEqualTo(other.hash(0));
                }
                new Compaction(store).step(100);
              };
          for (int hinted = 0; kv.appliedIndex() < COMMANDS; ) {
            while (hinted < Math.min(COMMANDS, kv.appliedIndex() + 10)) {
              Committed hint = (random.nextInt(5) == 0 ? lost : log).get(hinted++);
              boolean _ = kv.readAhead().maybeAdd((Committed.CommandEntry) hint);
            }
            if (random.nextInt(4) == 0) {
              interruptions.add(applyNext);
            }
            kv.readAhead().readNext();
            Optional.ofNullable(interruptions.poll()).ifPresent(Runnable::run);
          }
        });
  }

  /// Members compare hashes of a revision that some of them have left behind, and some have removed
  /// more than others.
  @Test
  void hashOfARevision_staysAsItWas() {
    Seeds.forEach(
        8,
        random -> {
          var store = new MemoryStore();
          KvStateMachine kv = KvStateMachine.open(store);
          var hashes = new TreeMap<Long, Integer>();
          long compacted = -1;
          for (Committed entry : log(random)) {
            try (ReadView view = kv.apply(List.of(entry)).view()) {
              if (view.compactRevision() != compacted) {
                compacted = view.compactRevision();
                hashes.clear();
              }
              hashes.put(view.revision(), hash(view, 0));
              long then = hashes.ceilingKey(random.nextLong(view.revision() + 1));
              assertThat(hash(view, then)).as("%s at %s", then, entry).isEqualTo(hashes.get(then));
            }
            if (random.nextInt(5) == 0) {
              new Compaction(store).step(1 + random.nextInt(10));
            }
          }
        });
  }

  /// A scope from revision 1 covers all versions too, but looks up each of them in LIVE.
  @Test
  void fullHash_equalsThatWithLookups_alsoIfLiveIsDamaged() {
    Seeds.forEach(
        8,
        random -> {
          var store = new MemoryStore();
          KvStateMachine kv = KvStateMachine.open(store);
          var commands = new RandomCommands(random);
          long revision = 1;
          for (int i = 1; i <= COMMANDS; i++) {
            Bytes key = Bytes.utf8("~" + i);
            Command command =
                i % 3 == 0
                    ? commands.next(revision)
                    : Command.Put.of(key, Bytes.wrap(new byte[1 + random.nextInt(1_000)]));
            var entry = new Committed.CommandEntry(i, 1, CommandCodec.encode(i, command));
            kv.apply(List.of(entry)).view().close();
            new Compaction(store).step(1 + random.nextInt(3));
            revision = assertFullHash(store, random);
            Bytes old = Bytes.utf8("~" + random.nextInt(i));
            byte[] row = store.latest().get(KvStore.Space.LIVE, old.array());
            if (row != null) {
              KvStore.Batch damage = store.newBatch();
              damage.delete(KvStore.Space.LIVE, old.array());
              if (random.nextBoolean()) {
                damage.put(KvStore.Space.LIVE, old.array(), Arrays.copyOf(row, row.length + 1));
              }
              store.write(damage);
              assertFullHash(store, random);
              set(store, KvStore.Space.LIVE, old.array(), row);
            }
          }
        });
  }

  /// Compares and puts take a key's version from LIVE, also if its value is only in HISTORY.
  @ParameterizedTest
  @ValueSource(ints = {Rows.INLINE_BYTES, Rows.INLINE_BYTES + 1})
  void wrongVersionInLive_changesTheHash(int valueBytes) {
    var store = new MemoryStore();
    Bytes key = Bytes.utf8("k");
    Bytes value = Bytes.wrap(new byte[valueBytes]);
    var put = new Committed.CommandEntry(1, 1, CommandCodec.encode(1, Command.Put.of(key, value)));
    try (ReadView sound = KvStateMachine.open(store).apply(List.of(put)).view()) {
      var wrong = new StoredVersion(sound.revision(), 0, sound.revision(), 2, 0, value);
      set(store, KvStore.Space.LIVE, key.array(), Rows.live(wrong, Rows.INLINE_BYTES));
      try (ReadView altered = KvStateMachine.open(store).view()) {
        assertThat(hash(altered, 0)).isNotEqualTo(hash(sound, 0));
      }
    }
  }

  /// A deletion that missed LIVE leaves such a row, once its history is compacted. With few keys
  /// for its versions, a store is hashed with lookups.
  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void keyThatIsOnlyInLive_changesTheHash(int keys) {
    var store = new MemoryStore();
    var log = new ArrayList<Committed>();
    for (int i = 1; i <= 5; i++) {
      Command put = Command.Put.of(Bytes.utf8("k" + i % keys), Bytes.EMPTY);
      log.add(new Committed.CommandEntry(i, 1, CommandCodec.encode(i, put)));
    }
    try (ReadView sound = KvStateMachine.open(store).apply(log).view()) {
      var stray = new StoredVersion(2, 1, 2, 1, 0, Bytes.EMPTY);
      set(store, KvStore.Space.LIVE, Bytes.utf8("deleted").array(), Rows.live(stray, 0));
      try (ReadView altered = KvStateMachine.open(store).view()) {
        assertThat(hash(altered, 0)).isNotEqualTo(hash(sound, 0));
      }
    }
  }

  /// Returns the current revision.
  private static long assertFullHash(KvStore store, RandomGenerator random) {
    try (ReadView view = KvStateMachine.open(store).view()) {
      long revision = random.nextLong(Math.max(1, view.compactRevision()), view.revision() + 1);
      assertThat(view.hash(revision)).isEqualTo(hash(view, revision, new HashScope(1, 0, 0)));
      return view.revision();
    }
  }

  /// One member has removed nothing, and has applied more than the hashed revision.
  @Test
  void partialHash_isEqualOnEqualStores() {
    Seeds.forEach(
        8,
        random -> {
          var store = new MemoryStore();
          KvStateMachine kv = KvStateMachine.open(store, bounds(random));
          KvStateMachine ahead = KvStateMachine.open(new MemoryStore());
          List<Committed> log = log(random);
          for (Committed entry : log) {
            int from = (int) ahead.appliedIndex();
            long to = Math.clamp(kv.appliedIndex() + 1 + random.nextInt(5), from, COMMANDS);
            try (ReadView one = kv.apply(List.of(entry)).view();
                ReadView other = ahead.apply(log.subList(from, (int) to)).view()) {
              long revision = one.revision();
              var scope =
                  new HashScope(
                      random.nextLong(revision + 2),
                      random.nextLong(revision + 1),
                      random.nextInt(1_000));
              if (one.compactRevision() == other.compactRevision()) {
                assertThat(hash(other, revision, scope))
                    .usingRecursiveComparison()
                    .ignoringFields("revision")
                    .isEqualTo(hash(one, revision, scope));
              }
            }
            new Compaction(store).step(1 + random.nextInt(10));
          }
        });
  }

  @Test
  void oneRotationOfPartialHashes_findsEveryAlteredVersion() {
    Seeds.forEach(
        8,
        random -> {
          var store = new MemoryStore();
          KvStateMachine kv = KvStateMachine.open(store);
          try (ReadView sound = kv.apply(log(random)).view();
              KvStore.Cursor rows = store.latest().passing(KvStore.Space.HISTORY)) {
            int found = 0;
            while (rows.next()) {
              byte[] row = rows.value();
              byte[] wrong = row.clone();
              wrong[row.length - 1] ^= 1;
              set(store, KvStore.Space.HISTORY, rows.key(), wrong);
              try (ReadView altered = KvStateMachine.open(store).view()) {
                boolean differ = differInOneRotation(sound, altered, random);
                assertThat(differ).isEqualTo(hash(sound, 0) != hash(altered, 0));
                found += differ ? 1 : 0;
              }
              set(store, KvStore.Space.HISTORY, rows.key(), row);
            }
            assertThat(found).isGreaterThanOrEqualTo((int) sound.keys());
          }
        });
  }

  private static void set(KvStore store, KvStore.Space space, byte[] key, byte[] row) {
    KvStore.Batch batch = store.newBatch();
    batch.put(space, key, row);
    store.write(batch);
  }

  private static boolean differInOneRotation(ReadView one, ReadView other, RandomGenerator random) {
    long recentFrom = random.nextLong(one.revision() + 2);
    long slice = 0;
    do {
      var scope = new HashScope(recentFrom, slice, random.nextInt(2_000));
      Outcome.Hashed own = hash(one, 0, scope);
      if (own.hash() != hash(other, 0, scope).hash()) {
        return true;
      }
      slice = own.nextSlice();
    } while (slice > 0);
    return false;
  }

  private static Outcome.Hashed hash(ReadView view, long revision, HashScope scope) {
    return (Outcome.Hashed) view.hash(revision, scope, () -> true).orElseThrow();
  }

  private static int hash(ReadView view, long revision) {
    return ((Outcome.Hashed) view.hash(revision)).hash();
  }

  private static List<Committed> log(RandomGenerator random) {
    var commands = new RandomCommands(random);
    var slow = new ReferenceKv();
    List<Committed> log = new ArrayList<>();
    for (int i = 1; i <= COMMANDS; i++) {
      Command command = commands.next(slow.revision());
      slow.apply(command);
      log.add(new Committed.CommandEntry(i, 1, CommandCodec.encode(i, command)));
    }
    return log;
  }
}
