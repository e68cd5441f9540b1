package io.kvorum.node.core.kv.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.codec.CommandCodec;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Counts by buckets against counts by walking, over enough keys that buckets split and merge.
final class KeyCountsTest {

  private static final int KEYS = 20_000;
  private static final int BATCHES = 60;
  private static final Bytes OPEN = Bytes.wrap(new byte[] {0});

  /// A state machine beside the set of its keys.
  private static final class Pair {
    MemoryStore store = new MemoryStore();
    KvStateMachine kv = KvStateMachine.open(store);
    final TreeSet<Bytes> keys = new TreeSet<>();

    ReadView apply(List<Command> commands) {
      List<Committed> entries = new ArrayList<>();
      for (Command command : commands) {
        long index = kv.appliedIndex() + entries.size() + 1;
        entries.add(new Committed.CommandEntry(index, 1, CommandCodec.encode(index, command)));
      }
      return kv.apply(entries).view();
    }

    List<Command> randomCommands(RandomGenerator random) {
      boolean shrinks = random.nextInt(3) == 0;
      List<Command> commands = new ArrayList<>();
      for (int i = random.nextInt(400); i > 0; i--) {
        Bytes key = key(random.nextInt(KEYS));
        if (shrinks && random.nextInt(4) != 0) {
          Bytes end = random.nextInt(10) == 0 ? key(random.nextInt(KEYS)) : key.next();
          commands.add(new Command.DeleteRange(key, end, false));
          if (key.compareTo(end) < 0) {
            keys.subSet(key, end).clear();
          }
        } else {
          commands.add(Command.Put.of(key, Bytes.EMPTY));
          keys.add(key);
        }
      }
      return commands;
    }
  }

  private static Bytes key(int number) {
    return Bytes.utf8("key/" + (100_000 + number));
  }

  @Test
  void count_ofEveryView_isThatOfAWalk() {
    Seeds.forEach(
        1,
        random -> {
          var pair = new Pair();
          for (int i = 0; i < BATCHES; i++) {
            try (ReadView view = pair.apply(pair.randomCommands(random))) {
              KeyCounts counts = view.present().counts();
              assertThat(i % 5 != 0 || counts.agreesWith(view.present().reader())).isTrue();
              assertThat(counts.biggest()).isLessThanOrEqualTo(KeyCounts.MAX_BUCKET);
              assertThat(counts.total()).isEqualTo(pair.keys.size());
              assertThat(KeyCounts.read(view.reader())).isEqualTo(counts);
              for (int j = 0; j < 5; j++) {
                Bytes from = key(random.nextInt(KEYS));
                Bytes to = random.nextInt(5) == 0 ? OPEN : key(random.nextInt(KEYS));
                KeyRange range = KeyRange.of(from, to);
                long walked = pair.keys.stream().filter(range::wants).count();
                assertThat(view.present().count(range)).isEqualTo(walked);
                assertThat(KeyWalk.count(view.present(), range)).isEqualTo(walked);
                assertThat(counts.estimate(range)).isGreaterThanOrEqualTo(walked);
              }
            }
          }
        });
  }

  @Test
  void repeatedCount_followsWritesSplitsAndMerges_andLeavesOlderViewsAlone() {
    Seeds.forEach(
        2,
        random -> {
          var pair = new Pair();
          var range =
              new KeyRange(key(random.nextInt(KEYS / 2)), key(random.nextInt(KEYS / 2, KEYS)));
          for (int i = 0; i < BATCHES; i++) {
            long before = pair.keys.stream().filter(range::wants).count();
            try (ReadView older = pair.kv.view();
                ReadView view = pair.apply(pair.randomCommands(random))) {
              assertThat(older.present().count(range)).isEqualTo(before);
              if (random.nextBoolean()) {
                assertThat(view.present().count(range))
                    .isEqualTo(pair.keys.stream().filter(range::wants).count());
              }
            }
          }
        });
  }

  @Test
  void longKeysAmongShortOnes_becomeNoBoundaries() {
    var puts = new ArrayList<Command>();
    for (int i = 0; i < 3 * KeyCounts.MAX_BUCKET; i++) {
      String tail = i % 512 == 0 ? "k".repeat(8_000) : "";
      puts.add(Command.Put.of(Bytes.utf8(key(i) + tail), Bytes.EMPTY));
    }
    try (ReadView view = new Pair().apply(puts)) {
      assertThat(view.present().counts().rows().keySet())
          .hasSizeGreaterThan(3)
          .allMatch(boundary -> boundary.length() < 100);
    }
  }

  @Test
  void bigBatch_splitsABucketIntoMany_andDeletingAllMergesThem() {
    var pair = new Pair();
    List<Command> puts = puts(0, 10 * KeyCounts.MAX_BUCKET);
    ReadView full = pair.apply(puts);
    assertThat(full.present().counts().biggest()).isLessThanOrEqualTo(KeyCounts.MAX_BUCKET);
    assertThat(full.present().counts().agreesWith(full.present().reader())).isTrue();
    ReadView empty = pair.apply(List.of(new Command.DeleteRange(OPEN, OPEN, false)));
    assertThat(empty.keys()).isZero();
    assertThat(empty.present().counts().agreesWith(empty.present().reader())).isTrue();
    assertThat(full.keys()).as("an older view keeps its counts").isEqualTo(puts.size());
  }

  @Test
  @Tag("slow")
  void keysThatReturnToEmptyBuckets_areFoundAndCounted() {
    Seeds.forEach(
        3,
        random -> {
          var pair = new Pair();
          for (int round = 0; round < 3; round++) {
            pair.apply(puts(0, KEYS)).close();
            IntStream.range(0, KEYS).mapToObj(KeyCountsTest::key).forEach(pair.keys::add);
            for (int batch = 0; batch < 30; batch++) {
              var commands = new ArrayList<Command>();
              for (int i = random.nextInt(1, 5); i > 0; i--) {
                // Bucket boundaries and their neighbours are the hard cases.
                Bytes key = key(random.nextInt(KEYS / 512) * 512);
                key = random.nextBoolean() ? key : key.next();
                if (random.nextInt(4) == 0) {
                  var range = new KeyRange(key, key(random.nextInt(KEYS)));
                  commands.add(
                      new Command.DeleteRange(key, Objects.requireNonNull(range.end()), false));
                  pair.keys.removeIf(range::wants);
                } else {
                  commands.add(Command.Put.of(key, Bytes.EMPTY));
                  pair.keys.add(key);
                }
              }
              try (ReadView view = pair.apply(commands)) {
                assertThat(KeyWalk.count(view.present(), KeyRange.ALL)).isEqualTo(pair.keys.size());
                assertThat(view.present().counts().agreesWith(view.reader())).isTrue();
                assertThat(KeyCounts.read(view.reader())).isEqualTo(view.present().counts());
              }
            }
          }
        });
  }

  @Test
  void indexes_takeBoundedMemory() {
    var pair = new Pair();
    List<Bytes> keys =
        IntStream.range(0, KEYS)
            .mapToObj(i -> Bytes.utf8((100_000 + i) + "x".repeat(400)))
            .toList();
    pair.apply(keys.stream().<Command>map(key -> Command.Put.of(key, Bytes.EMPTY)).toList())
        .close();
    try (ReadView view =
        pair.apply(
            IntStream.range(0, KEYS / 2)
                .<Command>mapToObj(
                    i -> new Command.DeleteRange(keys.get(2 * i), Bytes.EMPTY, false))
                .toList())) {
      long bytes = 0;
      for (Bytes from = Bytes.EMPTY; from != null; ) {
        KeyCounts.Stretch stretch = view.present().counts().firstStretch(new KeyRange(from, null));
        bytes +=
            stretch.keys() == null ? 0 : stretch.keys().stream().mapToLong(Bytes::length).sum();
        from = stretch.range().end();
      }
      assertThat(bytes).isBetween(1L, KeyCounts.MAX_INDEX_BYTES);
      assertThat(KeyWalk.count(view.present(), KeyRange.ALL)).isEqualTo(KEYS / 2);
    }
  }

  @Test
  void keysThatComeAndGo_areFoundAtEachRevision_alsoWithinABatch() {
    Seeds.forEach(
        3,
        random -> {
          var pair = new Pair();
          var expected = new TreeMap<Long, List<Bytes>>();
          for (int batch = 0; batch < BATCHES; batch++) {
            var commands = new ArrayList<Command>();
            for (int i = random.nextInt(1, 20); i > 0; i--) {
              int first = random.nextInt(300);
              commands.addAll(puts(first, first + 1));
              pair.keys.add(key(first));
              int from = random.nextInt(300);
              commands.add(new Command.DeleteRange(key(from), key(from + 20), false));
              pair.keys.subSet(key(from), key(from + 20)).clear();
            }
            try (ReadView view = pair.apply(commands)) {
              expected.put(view.revision(), List.copyOf(pair.keys));
              var range = new KeyRange(key(random.nextInt(100)), key(random.nextInt(200, 300)));
              expected
                  .tailMap(view.revision() - 150)
                  .forEach((revision, keys) -> {
                    var query =
                        RangeQuery.of(range.start(), Objects.requireNonNull(range.end()))
                            .withRevision(revision);
                    assertThat(
                            ((Outcome.Ranged) view.range(query, new PageCounts())).result().kvs())
                        .extracting(KeyValue::key)
                        .isEqualTo(keys.stream().filter(range::wants).toList());
                  });
            }
          }
        });
  }

  private static List<Command> puts(int from, int to) {
    return IntStream.range(from, to)
        .<Command>mapToObj(i -> Command.Put.of(key(i), Bytes.EMPTY))
        .toList();
  }

  @Test
  void pagesAtARevision_haveTheCountOfWhatIsLeft_whateverIsWrittenMeanwhile() {
    Seeds.forEach(
        1,
        random -> {
          var pair = new Pair();
          random.ints(4_000, 0, KEYS).mapToObj(KeyCountsTest::key).forEach(pair.keys::add);
          pair.apply(
                  pair.keys.stream().<Command>map(key -> Command.Put.of(key, Bytes.EMPTY)).toList())
              .close();
          var counts = new PageCounts();
          var forgetful = new PageCounts();
          List<Bytes> keys = List.copyOf(pair.keys);
          long revision = 0;
          Bytes from = OPEN;
          int at = 0;
          while (at < keys.size()) {
            try (ReadView view = pair.apply(pair.randomCommands(random))) {
              if (at == 0) {
                keys = List.copyOf(pair.keys);
                revision = view.revision();
              }
              RangeQuery query = RangeQuery.of(from, OPEN).withLimit(500).withRevision(revision);
              PageCounts memory = random.nextBoolean() ? counts : forgetful;
              var page = ((Outcome.Ranged) view.range(query, memory)).result();
              int end = Math.min(at + 500, keys.size());
              assertThat(page.kvs().stream().map(KeyValue::key).toList())
                  .isEqualTo(keys.subList(at, end));
              assertThat(page.count()).isEqualTo(keys.size() - at);
              assertThat(page.more()).isEqualTo(end < keys.size());
              at = end;
              from = page.kvs().getLast().key().next();
            }
          }
        });
  }
}
