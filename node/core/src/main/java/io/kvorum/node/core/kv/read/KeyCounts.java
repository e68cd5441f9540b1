package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.SortedTree;
import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The number of keys in buckets of adjacent keys. An exact count of a range scans at most the two
/// buckets at its ends.
///
/// A bucket extends from its boundary to the next one. Immutable: each view has its own counts. A
/// changed bucket is written as a META row in the same batch, so startup reads buckets and no keys.
///
/// An empty bucket is a gap. Walks skip it, because the store keeps deleted rows for a while and
/// would have to step over each.
///
/// Invariant: the first boundary is the empty key, and the counts match LIVE. After each batch a
/// bucket holds at most `MAX_BUCKET` keys.
public final class KeyCounts {

  /// A walk through a bucket takes a fraction of a millisecond; a million keys are some 1,500
  /// buckets.
  static final int MAX_BUCKET = 1_024;

  /// The size of a bucket after a split, and the limit for a merge, so that neither undoes the
  /// other.
  private static final int HALF_BUCKET = MAX_BUCKET / 2;

  private static final int SMALL_BUCKET = MAX_BUCKET / 4;

  /// Each gap may keep two small buckets apart, so more than this many are forgotten.
  static final int MAX_GAPS = 256;

  /// A new key divides the width of its gap by this. So a gap outlasts a few new keys, but many do
  /// not get a bucket each.
  private static final int NARROWING = 4;

  /// Counts the keys in part of a bucket by walking them.
  @FunctionalInterface
  public interface Counter {
    long count(KeyRange range);
  }

  private final SortedTree<Long> buckets;

  /// The boundaries of the empty buckets, each with its width: how many buckets have merged into
  /// it. The widths are not stored.
  private final SortedTree<Long> gaps;

  private KeyCounts(SortedTree<Long> buckets, SortedTree<Long> gaps) {
    this.buckets = buckets;
    this.gaps = gaps;
  }

  public static KeyCounts read(KvStore.Reader reader) {
    KeyCounts counts = new KeyCounts(SortedTree.empty(), SortedTree.empty()).with(Rows.NOTHING, 0);
    byte[] from = Rows.meta('n', Rows.NOTHING);
    try (KvStore.Cursor cursor = reader.cursor(Space.META, from, Rows.prefixEnd(from))) {
      while (cursor.next()) {
        counts = counts.with(Rows.metaName(cursor.key()), new ByteReader(cursor.value()).varint());
      }
    }
    return counts;
  }

  public long total() {
    return buckets.sum();
  }

  /// At least the number of keys in the range, and at most two buckets more.
  long estimate(KeyRange range) {
    if (range.isEmpty()) {
      return 0;
    }
    long below = buckets.sumBelow(floor(range.start()));
    Bytes end = range.end();
    return (end == null ? buckets.sum() : buckets.sumBelow(end.array())) - below;
  }

  /// The part of a range from its first bucket with keys up to the next gap; empty if it has none.
  KeyRange firstStretch(KeyRange range) {
    if (gaps.sum() == 0) {
      return range;
    }
    byte[] from = range.start().array();
    while (countOf(floor(Bytes.wrap(from))) == 0) {
      from = buckets.higherKey(from);
      if (from == null) {
        return new KeyRange(range.start(), range.start());
      }
    }
    byte[] gap = gaps.higherKey(from);
    return new KeyRange(
        Bytes.wrap(from),
        gap != null && range.wants(Bytes.wrap(gap)) ? Bytes.wrap(gap) : range.end());
  }

  /// The number of keys in the range.
  public long count(KeyRange range, Counter walk) {
    if (range.isEmpty()) {
      return 0;
    }
    Bytes end = range.end();
    if (end == null) {
      return buckets.sum() - below(range.start(), walk);
    }
    if (Arrays.equals(floor(range.start()), floor(end))) {
      return walk.count(range);
    }
    return below(end, walk) - below(range.start(), walk);
  }

  private long below(Bytes key, Counter walk) {
    byte[] boundary = floor(key);
    long before = buckets.sumBelow(boundary);
    return Arrays.equals(boundary, key.array())
        ? before
        : before + walk.count(new KeyRange(Bytes.wrap(boundary), key));
  }

  private byte[] floor(Bytes key) {
    byte[] boundary = buckets.floorKey(key.array());
    if (boundary == null) {
      throw Invariant.unreachable("the first bucket begins at the empty key");
    }
    return boundary;
  }

  private long countOf(byte[] boundary) {
    Long count = buckets.get(boundary);
    return count == null ? 0 : count;
  }

  private KeyCounts with(byte[] boundary, long count) {
    return new KeyCounts(
        buckets.put(boundary, count, count),
        count == 0 ? gaps.put(boundary, 1L, 1) : gaps.remove(boundary));
  }

  private long widthOf(byte[] boundary) {
    Long width = gaps.get(boundary);
    return width == null ? 0 : width;
  }

  private KeyCounts without(byte[] boundary) {
    return new KeyCounts(buckets.remove(boundary), gaps.remove(boundary));
  }

  /// The changes of one batch.
  public static final class Edit {

    private KeyCounts counts;

    /// Changes not yet in `counts`, by boundary. Most batches change a bucket many times.
    private final TreeMap<byte[], Long> deltas = new TreeMap<>(Arrays::compareUnsigned);

    /// The buckets whose stored rows are out of date.
    private final TreeSet<byte[]> changed = new TreeSet<>(Arrays::compareUnsigned);

    public Edit(KeyCounts counts) {
      this.counts = counts;
    }

    public void add(Bytes key, long delta) {
      byte[] boundary = counts.floor(key);
      long width = counts.widthOf(boundary) / NARROWING;
      if (width > 0) {
        // The new key gets a bucket of its own, so that both sides stay gaps.
        setGap(boundary, width);
        if (counts.buckets.get(key.next().array()) == null) {
          setGap(key.next().array(), width);
        }
        boundary = key.array();
        set(boundary, 0);
      }
      deltas.merge(boundary, delta, Long::sum);
    }

    private void setGap(byte[] boundary, long width) {
      set(boundary, 0);
      counts = new KeyCounts(counts.buckets, counts.gaps.put(boundary, width, 1));
    }

    public KeyCounts counts() {
      for (Map.Entry<byte[], Long> delta : deltas.entrySet()) {
        byte[] boundary = delta.getKey();
        long count = counts.countOf(boundary) + delta.getValue();
        Invariant.check(count >= 0, "no bucket holds less than nothing", count, 0);
        counts = counts.with(boundary, count);
        changed.add(boundary);
      }
      deltas.clear();
      return counts;
    }

    /// Splits large buckets, merges small ones, and writes the changed rows.
    public KeyCounts write(KvStore.Batch batch, Keyspace keys) {
      counts();
      for (byte[] boundary : changed.toArray(byte[][]::new)) {
        long count = counts.countOf(boundary);
        if (count > MAX_BUCKET) {
          split(boundary, count, keys);
        } else if (count < SMALL_BUCKET && counts.buckets.get(boundary) != null) {
          maybeMerge(boundary, counts.buckets.higherKey(boundary));
          maybeMerge(counts.buckets.lowerKey(boundary), boundary);
        }
      }
      if (counts.gaps.sum() > MAX_GAPS) {
        forgetGaps();
      }
      for (byte[] boundary : changed) {
        byte[] row = Rows.meta('n', boundary);
        if (counts.buckets.get(boundary) == null) {
          batch.delete(Space.META, row);
        } else {
          var value = new ByteWriter(Integer.BYTES).varint(counts.countOf(boundary));
          batch.put(Space.META, row, value.toArray());
        }
      }
      changed.clear();
      return counts;
    }

    private void split(byte[] boundary, long count, Keyspace keys) {
      byte[] part = boundary;
      long inPart = 0;
      long seen = 0;
      try (KeyWalk walk = keys.walk(bucket(boundary))) {
        while (walk.next()) {
          if (inPart == HALF_BUCKET && count - seen >= SMALL_BUCKET) {
            set(part, inPart);
            part = walk.key().array();
            inPart = 0;
          }
          inPart++;
          seen++;
        }
      }
      set(part, inPart);
      Invariant.check(seen == count, "a bucket's count is that of its keys", seen, count);
    }

    private KeyRange bucket(byte[] boundary) {
      byte[] end = counts.buckets.higherKey(boundary);
      return new KeyRange(Bytes.wrap(boundary), end == null ? null : Bytes.wrap(end));
    }

    /// A gap merges only with another gap.
    private void maybeMerge(byte @Nullable [] left, byte @Nullable [] right) {
      if (left != null
          && right != null
          && (counts.countOf(left) == 0) == (counts.countOf(right) == 0)
          && counts.countOf(left) + counts.countOf(right) <= HALF_BUCKET) {
        merge(left, right);
      }
    }

    private void forgetGaps() {
      for (SortedTree.Walk<Long> gap = counts.gaps.walk(); gap.next(); ) {
        byte[] previous = counts.buckets.lowerKey(gap.key());
        if (previous != null) {
          merge(previous, gap.key());
          maybeMerge(previous, counts.buckets.higherKey(previous));
        }
      }
    }

    private void merge(byte[] left, byte[] right) {
      long count = counts.countOf(left) + counts.countOf(right);
      if (count == 0) {
        setGap(left, counts.widthOf(left) + counts.widthOf(right));
      } else {
        set(left, count);
      }
      counts = counts.without(right);
      changed.add(right);
    }

    private void set(byte[] boundary, long count) {
      counts = counts.with(boundary, count);
      changed.add(boundary);
    }
  }

  /// Whether a walk over the stored rows finds the same counts; for tests.
  public boolean agreesWith(KvStore.Reader reader) {
    var found = new TreeMap<Bytes, Long>(rows());
    found.replaceAll((_, _) -> 0L);
    try (KvStore.Cursor live = reader.passing(Space.LIVE)) {
      while (live.next()) {
        found.merge(found.floorKey(Bytes.wrap(live.key())), 1L, Long::sum);
      }
    }
    return found.equals(rows());
  }

  /// The size of the biggest bucket; for tests.
  long biggest() {
    long biggest = 0;
    SortedTree.Walk<Long> walk = buckets.walk();
    while (walk.next()) {
      biggest = Math.max(biggest, walk.value());
    }
    return biggest;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof KeyCounts counts && rows().equals(counts.rows());
  }

  @Override
  public int hashCode() {
    return rows().hashCode();
  }

  private SortedMap<Bytes, Long> rows() {
    var rows = new TreeMap<Bytes, Long>();
    SortedTree.Walk<Long> walk = buckets.walk();
    while (walk.next()) {
      rows.put(Bytes.wrap(walk.key()), walk.value());
    }
    return rows;
  }
}
