package io.kvorum.node.storage.rocksdb;

import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/// Fills a store with sorted files, which RocksDB ingests. That spares the memtable's skip list. It
/// also fails on a full disk, where plain writes would hang in a write stall.
///
/// Changes are collected in a run. While one run fills, a second thread writes the one before it.
final class SortedLoader implements KvStore.Loader {
  private final RocksStore store;

  private Run filling;
  private Run leaving;
  private CompletableFuture<?> ingestion = CompletableFuture.completedFuture(null);

  SortedLoader(RocksStore store, int runBytes) {
    this.store = store;
    filling = new Run(runBytes);
    leaving = new Run(runBytes);
  }

  @Override
  public void put(Space space, byte[] key, byte[] value) {
    add(space, key, value);
  }

  @Override
  public void delete(Space space, byte[] key) {
    add(space, key, null);
  }

  private void add(Space space, byte[] key, byte @Nullable [] value) {
    if (!filling.hasRoom(key.length + (value == null ? 0 : value.length))) {
      handOver();
    }
    filling.add(space, key, value);
  }

  @Override
  public int sizeBytes() {
    return filling.bytes.position();
  }

  @Override
  public byte @Nullable [] getLive(byte[] key) {
    for (Run run : List.of(filling, leaving)) {
      int change = run.index[run.slot(key)];
      if (change != Run.NONE) {
        return run.value(change);
      }
    }
    return store.latest().get(Space.LIVE, key);
  }

  @Override
  public void finish() {
    handOver();
    awaitIngestion();
  }

  private void awaitIngestion() {
    try {
      var _ = ingestion.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof StoreFailure failure ? failure : e;
    }
  }

  private void handOver() {
    awaitIngestion();
    Run full = filling;
    filling = leaving.cleared();
    leaving = full;
    store.users().enter();
    ingestion =
        CompletableFuture.runAsync(
            () -> ingest(full), Thread.ofPlatform().name("ingestion")::start);
  }

  private void ingest(Run run) {
    try (var env = new EnvOptions();
        var moving = new IngestExternalFileOptions().setMoveFiles(true)) {
      String file = Path.of(store.db().getName(), "sorted.tmp").toString();
      for (Space space : Space.values()) {
        List<Integer> changes = run.sorted(space);
        if (!changes.isEmpty()) {
          try (Options options = store.options(space);
              var writer = new SstFileWriter(env, options)) {
            writer.open(file);
            write(run, changes, writer);
            writer.finish();
          }
          store.db().ingestExternalFile(store.family(space), List.of(file), moving);
        }
      }
    } catch (RocksDBException e) {
      throw store.failed("ingest a sorted file", e);
    } finally {
      store.users().leave();
    }
  }

  /// Of the changes of one key, only the last is written.
  private static void write(Run run, List<Integer> changes, SstFileWriter writer)
      throws RocksDBException {
    for (int i = 0; i < changes.size(); i++) {
      int change = changes.get(i);
      if (i + 1 == changes.size() || run.compare(change, changes.get(i + 1)) != 0) {
        byte[] value = run.value(change);
        if (value == null) {
          writer.delete(run.key(change));
        } else {
          writer.put(run.key(change), value);
        }
      }
    }
  }

  /// Changes in arrays that are used again. As objects they would keep the collector busy for
  /// longer than the whole load takes. A change is named by its offset.
  ///
  /// ```
  /// end of the key (4) | end of the value, or NONE (4) | key | value
  /// ```

  private static final class Run {
    /// The tables are sized for changes of at least this size.
    private static final int BYTES_PER_CHANGE = 128;

    static final int NONE = -1;
    private static final int VALUE_END_AT = 4;
    private static final int KEY_AT = 8;

    ByteBuffer bytes = ByteBuffer.allocate(1 << 16);
    private int count;
    private final int maxBytes;

    /// A hash table of the last change of each key in LIVE, with linear probing.
    final int[] index;

    private final int[] changes;
    private final Space[] spaces;
    private final CRC32C hash = new CRC32C();

    Run(int maxBytes) {
      this.maxBytes = maxBytes;
      changes = new int[Integer.highestOneBit(maxBytes / BYTES_PER_CHANGE)];
      spaces = new Space[changes.length];
      index = new int[2 * changes.length];
      Arrays.fill(index, NONE);
    }

    Run cleared() {
      Arrays.fill(index, NONE);
      bytes.clear();
      count = 0;
      return this;
    }

    boolean hasRoom(int contentBytes) {
      return count < changes.length && bytes.position() + KEY_AT + contentBytes <= maxBytes;
    }

    /// An empty run takes a change of any size.
    void add(Space space, byte[] key, byte @Nullable [] value) {
      int change = bytes.position();
      int keyEnd = change + KEY_AT + key.length;
      int end = keyEnd + (value == null ? 0 : value.length);
      if (end > bytes.capacity()) {
        bytes =
            ByteBuffer.allocate(Math.max(end, Math.min(maxBytes, 2 * bytes.capacity())))
                .put(bytes.flip());
      }
      bytes.putInt(keyEnd).putInt(value == null ? NONE : end).put(key);
      if (value != null) {
        bytes.put(value);
      }
      spaces[count] = space;
      changes[count++] = change;
      if (space == Space.LIVE) {
        index[slot(key)] = change;
      }
    }

    /// The place of a key in the index, or the free one that it would take.
    int slot(byte[] key) {
      hash.reset();
      hash.update(key);
      int slot = (int) hash.getValue() & (index.length - 1);
      while (index[slot] != NONE && !Arrays.equals(key(index[slot]), key)) {
        slot = (slot + 1) & (index.length - 1);
      }
      return slot;
    }

    /// The sort is stable, so the last change of a key stays its last.
    List<Integer> sorted(Space space) {
      return IntStream.range(0, count)
          .filter(i -> spaces[i] == space)
          .mapToObj(i -> changes[i])
          .sorted(this::compare)
          .toList();
    }

    int compare(int a, int b) {
      return Arrays.compareUnsigned(
          bytes.array(), a + KEY_AT, keyEnd(a), bytes.array(), b + KEY_AT, keyEnd(b));
    }

    private int keyEnd(int change) {
      return bytes.getInt(change);
    }

    byte[] key(int change) {
      return Arrays.copyOfRange(bytes.array(), change + KEY_AT, keyEnd(change));
    }

    /// Null for a deletion.
    byte @Nullable [] value(int change) {
      int end = bytes.getInt(change + VALUE_END_AT);
      return end == NONE ? null : Arrays.copyOfRange(bytes.array(), keyEnd(change), end);
    }
  }
}
