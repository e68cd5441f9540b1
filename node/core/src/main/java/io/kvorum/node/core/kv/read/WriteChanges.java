package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The changes of one applied write. It shows the keys as they were between any two of them.
///
/// A change's number is its sub-revision. A write puts a key at most once, and may delete it later.
final class WriteChanges {
  private static final int NEVER = Integer.MAX_VALUE;

  private final long before;
  private final TreeMap<Bytes, Integer> puts = new TreeMap<>();

  /// From each key up to the next: the first change of the first delete that covered these keys.
  private final TreeMap<Bytes, Integer> deletes = new TreeMap<>(Map.of(Bytes.EMPTY, NEVER));

  private int count;

  /// @param before the revision before the write
  WriteChanges(long before) {
    this.before = before;
  }

  void put(Bytes key) {
    puts.put(key, count++);
  }

  void delete(KeyRange range, long keys) {
    if (keys > 0) {
      Bytes end = range.end();
      if (end != null) {
        deletes.put(end, deletedBy(end));
      }
      deletes.put(range.start(), deletedBy(range.start()));
      (end == null ? deletes.tailMap(range.start()) : deletes.subMap(range.start(), end))
          .replaceAll((_, first) -> Math.min(first, count));
      count += Math.toIntExact(keys);
    }
  }

  private int deletedBy(Bytes key) {
    return Objects.requireNonNull(deletes.floorEntry(key)).getValue();
  }

  /// The revision after the changes so far.
  long revision() {
    return count == 0 ? before : before + 1;
  }

  /// The keys after the changes so far, in any view that can read the revision before them.
  Function<ReadView, Keyspace> keys() {
    int seen = count;
    return view -> seen == 0 ? view.keysOf(before) : new Keys(view, seen);
  }

  private final class Keys implements Keyspace {
    private final ReadView view;
    private final int seen;

    Keys(ReadView view, int seen) {
      this.view = view;
      this.seen = seen;
    }

    @Override
    public @Nullable StoredVersion get(Bytes key) {
      try (KeyWalk walk = walk(KeyRange.single(key))) {
        return walk.next() ? walk.stored() : null;
      }
    }

    @Override
    public long count(KeyRange range) {
      return KeyWalk.count(this, range);
    }

    @Override
    public KeyWalk walk(KeyRange range) {
      KeyWalk old = view.keysOf(before).walk(range);
      return new KeyWalk() {
        private Bytes key = Bytes.EMPTY;
        private @Nullable Bytes oldKey = key;
        private @Nullable Bytes putKey = puts.ceilingKey(range.start());
        private int put;

        @Override
        public boolean next() {
          do {
            if (Objects.equals(key, oldKey)) {
              oldKey = old.next() ? old.key() : null;
            }
            if (putKey != null
                && (oldKey == null ? range.wants(putKey) : putKey.compareTo(oldKey) <= 0)) {
              key = putKey;
              putKey = puts.higherKey(key);
            } else if (oldKey != null) {
              key = oldKey;
            } else {
              return false;
            }
            put = puts.getOrDefault(key, NEVER);
          } while (deletedBy(key) < seen || (put >= seen && !Objects.equals(key, oldKey)));
          return true;
        }

        @Override
        public Bytes key() {
          return key;
        }

        @Override
        public StoredVersion stored() {
          return put < seen ? HistoryRow.fetch(view.reader(), before + 1, put) : old.stored();
        }

        @Override
        public StoredVersion head() {
          return put < seen ? stored() : old.head();
        }

        @Override
        public void close() {
          old.close();
        }
      };
    }
  }
}
