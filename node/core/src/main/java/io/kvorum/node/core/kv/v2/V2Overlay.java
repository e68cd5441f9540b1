package io.kvorum.node.core.kv.v2;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.V2Command;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The API v2 rows during a batch: the batch's changes on top of the store.
final class V2Overlay implements V2Store, V2Rows.V2Reader {

  /// The overhead of a change, in addition to its key and value.
  private static final int OVERHEAD = 64;

  private final KvStore store;

  /// An empty value means that the row was deleted.
  private final TreeMap<byte[], Optional<Bytes>> changed = new TreeMap<>(Arrays::compareUnsigned);

  private int sizeBytes;

  V2Overlay(KvStore store) {
    this.store = store;
  }

  @Override
  public Outcome apply(V2Command command, long revision, MemoryLimit limit) {
    return new V2Tree(this, limit).apply(command, revision);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    Optional<Bytes> row = changed.get(key);
    return row == null ? store.latest().get(Space.V2, key) : arrayOf(row);
  }

  void put(byte[] key, byte[] value) {
    changed.put(key, Optional.of(Bytes.wrap(value)));
    sizeBytes += OVERHEAD + key.length + value.length;
  }

  void delete(byte[] key) {
    changed.put(key, Optional.empty());
    sizeBytes += OVERHEAD + key.length;
  }

  private static byte @Nullable [] arrayOf(Optional<Bytes> row) {
    return row.map(Bytes::array).orElse(null);
  }

  @Override
  public int sizeBytes() {
    return sizeBytes;
  }

  @Override
  public void drainTo(KvStore.Batch batch) {
    for (Map.Entry<byte[], Optional<Bytes>> entry : changed.entrySet()) {
      byte[] value = arrayOf(entry.getValue());
      if (value == null) {
        batch.delete(Space.V2, entry.getKey());
      } else {
        batch.put(Space.V2, entry.getKey(), value);
      }
    }
    changed.clear();
    sizeBytes = 0;
  }

  @Override
  public void scan(byte[] from, byte[] to, V2Rows.Visitor visitor) {
    NavigableMap<byte[], Optional<Bytes>> over = changed.subMap(from, true, to, false);
    var merge = new Merge(over, visitor);
    V2Rows.of(store.latest()).scan(from, to, merge::stored);
    merge.rest();
  }

  /// Visits stored and changed rows in key order.
  private static final class Merge {

    private final NavigableMap<byte[], Optional<Bytes>> over;
    private final V2Rows.Visitor visitor;
    private Map.@Nullable Entry<byte[], Optional<Bytes>> next;
    private boolean wanted = true;

    Merge(NavigableMap<byte[], Optional<Bytes>> over, V2Rows.Visitor visitor) {
      this.over = over;
      this.visitor = visitor;
      next = over.firstEntry();
    }

    boolean stored(byte[] key, byte[] value) {
      while (wanted && next != null && Arrays.compareUnsigned(next.getKey(), key) < 0) {
        step();
      }
      if (!wanted) {
        return false;
      }
      if (next != null && Arrays.equals(next.getKey(), key)) {
        step();
      } else {
        wanted = visitor.row(key, value);
      }
      return wanted;
    }

    void rest() {
      while (wanted && next != null) {
        step();
      }
    }

    private void step() {
      Map.Entry<byte[], Optional<Bytes>> entry = next;
      if (entry == null) {
        return;
      }
      next = over.higherEntry(entry.getKey());
      byte[] value = arrayOf(entry.getValue());
      if (value != null) {
        wanted = visitor.row(entry.getKey(), value);
      }
    }
  }
}
