package io.kvorum.node.core.kv.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.kv.apply.HistoryImport;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.Tally;
import io.kvorum.testkit.Seeds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/// What was written is walked through as it was written, wherever the values lie.
public final class HistoryWalkTest {

  @Test
  void changes_comeInTheOrderOfHistory_withTheirValues() {
    Seeds.forEach(
        20,
        random -> {
          List<HistoryWalk.Change> written = random(random, 1 + random.nextInt(3_000), 40);
          assertWalked(written);
        });
  }

  @Test
  void largeValues_areThere() {
    Seeds.forEach(2, random -> assertWalked(random(random, 300, 100_000)));
    Seeds.forEach(1, random -> assertWalked(random(random, 6, 5 << 20)));
  }

  /// Members find damage by comparing hashes, so the hash must survive it.
  @Test
  void lostVersion_changesTheHash_andFailsARead() {
    for (int valueBytes : List.of(1, 5 << 20)) {
      Bytes key = Bytes.utf8("k");
      Bytes value = Bytes.wrap(new byte[valueBytes]);
      MemoryStore store =
          storeOf(
              List.of(
                  new HistoryWalk.Change(0, false, new KeyValue(key, 2, 2, 1, 0, value)),
                  new HistoryWalk.Change(0, false, new KeyValue(key, 2, 3, 2, 0, value))));
      Outcome sound;
      try (ReadView view = KvStateMachine.open(store).view()) {
        sound = view.hash(0);
      }
      KvStore.Batch damage = store.newBatch();
      damage.delete(KvStore.Space.HISTORY, Rows.historyKey(2, 0));
      store.write(damage);

      try (ReadView view = KvStateMachine.open(store).view()) {
        assertThat(view.hash(0)).isInstanceOf(Outcome.Hashed.class).isNotEqualTo(sound);
        assertThatThrownBy(() -> view.past(2).get(key)).hasMessageContaining("lacks the version");
      }
    }
  }

  private static MemoryStore storeOf(List<HistoryWalk.Change> written) {
    var store = new MemoryStore();
    var filling = new HistoryImport(store);
    written.forEach(filling::add);
    filling.finish(List.of(), filling.revision(), -1);
    return store;
  }

  private static void assertWalked(List<HistoryWalk.Change> written) {
    MemoryStore store = storeOf(written);
    try (ReadView view = KvStateMachine.open(store).view();
        HistoryWalk walk = view.history()) {

      for (HistoryWalk.Change change : written) {
        assertThat(walk.next()).isTrue();
        assertThat(walk.change()).isEqualTo(change);
      }
      assertThat(walk.next()).isFalse();
      assertThat(walk.next()).isFalse();
      assertWalksAgree(view);
    }
  }

  /// What a backup counts before it writes is what it writes.
  public static void assertWalksAgree(ReadView view) {
    Tally walked = Tally.NONE;
    try (HistoryWalk walk = view.history()) {
      while (walk.next()) {
        walked =
            walked.plus(
                new Tally(
                    1,
                    Rows.cost(walk.key(), walk.valueLength()),
                    (long) KeyValueFormat.revisionKeySize(walk) + KeyValueFormat.size(walk)));
      }
    }
    assertThat(view.retained()).isEqualTo(walked);
  }

  /// Some revisions change several keys, some keys lie side by side, many are overwritten or gone.
  private static List<HistoryWalk.Change> random(
      RandomGenerator random, int count, int longestValue) {
    var changes = new ArrayList<HistoryWalk.Change>();
    int keys = 1 + random.nextInt(2 * count);
    long main = 2;
    while (changes.size() < count) {
      Set<Bytes> ofRevision = new HashSet<>();
      int wide = random.nextInt(10) == 0 ? 1 + random.nextInt(20) : 1;
      for (int sub = 0; sub < wide; sub++) {
        Bytes key = key(random, keys);
        if (ofRevision.add(key)) {
          changes.add(change(random, main, sub, key, longestValue));
        }
      }
      main += 1 + random.nextInt(2);
    }
    return changes;
  }

  private static Bytes key(RandomGenerator random, int keys) {
    int number = random.nextInt(keys);
    return number % 7 == 0
        ? Bytes.wrap(new byte[] {0, (byte) number, 0, (byte) (number >> 8)})
        : Bytes.utf8("%06d".formatted(number));
  }

  private static HistoryWalk.Change change(
      RandomGenerator random, long main, int sub, Bytes key, int longestValue) {
    if (random.nextInt(6) == 0) {
      return new HistoryWalk.Change(sub, true, KeyValue.deleted(key, main));
    }
    var value = new byte[random.nextInt(longestValue)];
    random.nextBytes(value);
    return new HistoryWalk.Change(
        sub,
        false,
        new KeyValue(
            key,
            1 + random.nextLong(main),
            main,
            1 + random.nextInt(1_000),
            random.nextBoolean() ? 0 : random.nextLong(),
            Bytes.wrap(value)));
  }
}
