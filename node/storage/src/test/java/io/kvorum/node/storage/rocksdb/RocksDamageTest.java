package io.kvorum.node.storage.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.testkit.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Whatever part of a file is damaged: nobody who reads it is told anything but what was written.
/// He is told that, or that the state is damaged, which ends the member.
@Tag("slow")
final class RocksDamageTest {

  private static final int ROWS = 40;
  private static final int VALUE_BYTES = 1_000;

  /// How many places of the file are damaged, one at a time, from its first to its last byte.
  private static final int PLACES = Effort.choose(5, 100);

  /// After a few of them files are compacted.
  private static final int MANY_WRITES = 1_000;

  @TempDir private Path directory;

  private final List<StoreFailure> told = new ArrayList<>();

  /// Every way to read.
  private enum Reading {
    GET,
    GET_PERSISTED,
    CURSOR,
    SEEK,
    PASSING,
    SNAPSHOT,
    SENT_FILES,
    DEFRAGMENTATION;

    /// What it finds; the last two hand the rows on, and find nothing by themselves.
    List<byte[]> read(RocksStore store, Path sent) throws IOException {
      List<byte[]> keys = IntStream.range(0, ROWS).mapToObj(RocksDamageTest::key).toList();
      return switch (this) {
        case GET -> keys.stream().map(key -> store.latest().get(Space.LIVE, key)).toList();
        case GET_PERSISTED ->
            keys.stream().map(key -> store.getPersisted(Space.LIVE, key)).toList();
        case CURSOR -> walk(store.latest().cursor(Space.LIVE, new byte[0], null));
        case SEEK -> seek(store.latest().cursor(Space.LIVE, new byte[0], null), keys);
        case PASSING -> walk(store.latest().passing(Space.LIVE));
        case SNAPSHOT -> {
          try (KvStore.Snapshot snapshot = store.snapshot()) {
            yield walk(snapshot.cursor(Space.LIVE, new byte[0], null));
          }
        }
        case SENT_FILES -> {
          for (Path table : tables(sent)) {
            store.check(table);
          }
          yield List.of();
        }
        case DEFRAGMENTATION -> {
          store.defragment();
          yield List.of();
        }
      };
    }

    private static List<byte[]> walk(KvStore.Cursor cursor) {
      try (cursor) {
        var found = new ArrayList<byte[]>();
        while (cursor.next()) {
          found.add(cursor.value());
        }
        return found;
      }
    }

    private static List<byte[]> seek(KvStore.Cursor cursor, List<byte[]> keys) {
      try (cursor) {
        var found = new ArrayList<byte[]>();
        for (byte[] key : keys) {
          assertThat(cursor.seek(key)).isTrue();
          found.add(cursor.value());
        }
        return found;
      }
    }
  }

  @Test
  void damagedRows_areNeverAbsentOrOthers() throws IOException {
    Path sound = directory.resolve("sound");
    List<byte[]> written = write(sound);
    int largest = (int) Files.size(largest(sound));
    Set<Reading> failed = EnumSet.noneOf(Reading.class);
    for (int place = 0; place < PLACES; place++) {
      Path damaged = directory.resolve("damaged-" + place);
      RocksFixture.copy(sound, damaged);
      int at = (int) ((long) place * (largest - 1) / (PLACES - 1));
      damage(damaged, at);
      failed.addAll(failing(damaged, written, "byte " + at + " of " + largest));
    }
    assertThat(failed).containsExactlyInAnyOrder(Reading.values());
  }

  /// A long walk reads the file in another way than a short one.
  @Test
  void damageFarIntoAScan_isNotItsEnd() throws IOException {
    Path path = directory.resolve("long");
    RocksStore sound = RocksStore.open(path, RocksFixture.SMALL, _ -> {});
    KvStore.Batch batch = sound.newBatch();
    var random = new SplittableRandom(1);
    for (int i = 0; i < 4_000; i++) {
      var value = new byte[100];
      random.nextBytes(value);
      batch.put(Space.LIVE, key(i), value);
    }
    sound.write(batch);
    sound.flush();
    sound.close();
    damage(path, (int) Files.size(largest(path)) * 3 / 4);
    RocksStore store = RocksStore.open(path, RocksFixture.SMALL, _ -> {});
    assertThatThrownBy(() -> Reading.SNAPSHOT.read(store, path))
        .isInstanceOfSatisfying(
            StoreFailure.class,
            failure -> assertThat(failure.kind()).isEqualTo(StoreFailure.Kind.DAMAGED));
    store.close();
  }

  /// A member that fetches again ends its last checkpoint, of which a table may still be in flight.
  @Test
  void tableOfADeletedCheckpoint_doesNotStopTheSender() {
    RocksStore store = RocksStore.open(directory, RocksFixture.SMALL, told::add);
    assertThatThrownBy(() -> store.check(directory.resolve("sending/000009.sst")))
        .isInstanceOf(StoreFailure.class);
    store.close();
    assertThat(told).isEmpty();
  }

  private static void damage(Path path, int at) throws IOException {
    Path file = largest(path);
    byte[] content = Files.readAllBytes(file);
    content[at] ^= 0x55;
    Files.write(file, content);
  }

  /// RocksDB compacts files by itself, and nobody waits for that.
  @Test
  void damageFoundInTheBackground_stopsTheNextWrite() throws IOException {
    Path path = directory.resolve("compacted");
    write(path);
    damage(path, VALUE_BYTES);
    RocksStore store = RocksStore.open(path, RocksFixture.SMALL, told::add);
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < MANY_WRITES; i++) {
                KvStore.Batch batch = store.newBatch();
                batch.put(Space.LIVE, key(i % ROWS), new byte[1]);
                store.write(batch);
                store.flush();
              }
            })
        .isInstanceOfSatisfying(
            StoreFailure.class,
            failure -> assertThat(failure.kind()).isEqualTo(StoreFailure.Kind.DAMAGED));
    assertThat(told).hasSize(1);
    store.close();
  }

  /// Reads in every way; returns the ways that found damage.
  private Set<Reading> failing(Path damaged, List<byte[]> written, String what) throws IOException {
    Set<Reading> failed = EnumSet.noneOf(Reading.class);
    told.clear();
    // What is sent stands apart, as in a checkpoint: the store deletes files that it has compacted.
    Path sent = damaged.resolveSibling(damaged.getFileName() + "-sent");
    RocksFixture.copy(damaged, sent);
    RocksStore store;
    try {
      store = RocksStore.open(damaged, RocksFixture.SMALL, told::add);
    } catch (StoreFailure failure) {
      assertThat(failure.kind()).as(what).isEqualTo(StoreFailure.Kind.DAMAGED);
      return failed;
    }
    for (Reading reading : Reading.values()) {
      String which = reading + ", " + what;
      try {
        List<byte[]> found = reading.read(store, sent);
        assertThat(found.isEmpty() || Arrays.deepEquals(found.toArray(), written.toArray()))
            .as(which)
            .isTrue();
      } catch (StoreFailure failure) {
        assertThat(failure.kind()).as(which + ": " + failure).isEqualTo(StoreFailure.Kind.DAMAGED);
        assertThat(told).as(which).hasSize(1);
        failed.add(reading);
      }
    }
    store.close();
    return failed;
  }

  private static byte[] key(int number) {
    return "key-%03d".formatted(number).getBytes(UTF_8);
  }

  private static List<byte[]> write(Path path) {
    RocksStore store = RocksStore.open(path, RocksFixture.SMALL, _ -> {});
    var random = new SplittableRandom(1);
    var values = new ArrayList<byte[]>();
    KvStore.Batch batch = store.newBatch();
    for (int i = 0; i < ROWS; i++) {
      var value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      values.add(value);
      batch.put(Space.LIVE, key(i), value);
    }
    store.write(batch);
    store.flush();
    store.close();
    return values;
  }

  private static Path largest(Path path) throws IOException {
    return tables(path).stream()
        .max((a, b) -> Long.compare(a.toFile().length(), b.toFile().length()))
        .orElseThrow();
  }

  static List<Path> tables(Path path) throws IOException {
    try (Stream<Path> files = Files.list(path)) {
      return files.filter(RocksStore::isTable).toList();
    }
  }
}
