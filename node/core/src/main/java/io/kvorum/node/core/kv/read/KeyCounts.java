package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.codec.ByteReader;
import io.kvorum.node.core.kv.codec.ByteWriter;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.SortedTree;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The number of keys in buckets of adjacent keys. An exact count of a range scans at most the two
/// buckets at its ends. Each keeps its last result up to date, so the next count of that range
/// scans nothing.
///
/// A bucket extends from its boundary to the next one. Immutable: each view has its own counts. A
/// changed bucket is written as a META row in the same batch, so startup reads buckets and no keys.
///
/// The store keeps deleted rows for a while, and a cursor steps over each. A queue or a lock leaves
/// thousands around a few keys. So a bucket with many deletions gets an *index*: its keys in
/// memory. A walk takes them from there. Indexes are not stored, and no answer depends on them.
///
/// Invariant: the first boundary is the empty key, and counts and indexes match LIVE. After each
/// batch a bucket holds at most `MAX_BUCKET` keys.
public final class KeyCounts {

  /// A walk through a bucket takes a fraction of a millisecond; a million keys are some 1,500
  /// buckets.
  static final int MAX_BUCKET = 1_024;

  /// The size of a bucket after a split, and the limit for a merge, so that neither undoes the
  /// other.
  private static final int HALF_BUCKET = MAX_BUCKET / 2;

  private static final int SMALL_BUCKET = MAX_BUCKET / 4;

  /// A bucket gets an index after this many deletions, and one more for every two keys. That pays
  /// for the walk that builds it.
  private static final int MIN_DELETIONS = 32;

  /// Beyond this the indexes are dropped. Buckets that still see deletions soon get theirs back.
  static final long MAX_INDEX_BYTES = 2 << 20;

  /// A bucket does not remember a range with longer bounds.
  private static final int MAX_COUNTED_KEY_BYTES = 256;

  /// The number of keys in a part of one bucket.
  private record Counted(KeyRange part, long count) {
    static final Counted NONE = new Counted(new KeyRange(Bytes.EMPTY, Bytes.EMPTY), 0);
  }

  /// @param deletions those since the last attempt to build an index
  /// @param counted what the last walk found. Any reader may set it, because all who share this
  ///   object see the same keys in the bucket.
  private record Bucket(long count, long deletions, AtomicReference<Counted> counted) {
    Bucket(long count, long deletions) {
      this(count, deletions, new AtomicReference<>(Counted.NONE));
    }

    Bucket plus(Bucket other) {
      return new Bucket(count + other.count, deletions + other.deletions);
    }

    Bucket with(Bytes key, long delta, long moreDeletions) {
      Counted last = counted.get();
      Counted next = last.part.wants(key) ? new Counted(last.part, last.count + delta) : last;
      return new Bucket(count + delta, deletions + moreDeletions, new AtomicReference<>(next));
    }

    long countIn(KeyRange part, Counter walk) {
      Counted last = counted.get();
      if (last.part.equals(part)) {
        return last.count;
      }
      long found = walk.count(part);
      Bytes end = part.end();
      if (Math.max(part.start().length(), end == null ? 0 : end.length())
          <= MAX_COUNTED_KEY_BYTES) {
        counted.set(new Counted(part, found));
      }
      return found;
    }
  }

  /// A part of a range, with its keys if they are in memory.
  record Stretch(KeyRange range, @Nullable List<Bytes> keys) {}

  /// Counts the keys in part of a bucket by walking them.
  @FunctionalInterface
  public interface Counter {
    long count(KeyRange range);
  }

  private final SortedTree<Bucket> buckets;

  /// By the boundary of their bucket, and weighted by their bytes.
  private final SortedTree<BucketKeys> indexes;

  private KeyCounts(SortedTree<Bucket> buckets, SortedTree<BucketKeys> indexes) {
    this.buckets = buckets;
    this.indexes = indexes;
  }

  public static KeyCounts read(KvStore.Reader reader) {
    KeyCounts counts =
        new KeyCounts(SortedTree.empty(), SortedTree.empty()).with(Rows.NOTHING, new Bucket(0, 0));
    byte[] from = Rows.meta('n', Rows.NOTHING);
    try (KvStore.Cursor cursor = reader.cursor(Space.META, from, Rows.prefixEnd(from))) {
      while (cursor.next()) {
        counts =
            counts.with(
                Rows.metaName(cursor.key()),
                new Bucket(new ByteReader(cursor.value()).varint(), 0));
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
    Stretch first = firstStretch(range);
    if (first.keys() != null && first.range().equals(range)) {
      return first.keys().size();
    }
    long below = buckets.sumBelow(floor(range.start()));
    Bytes end = range.end();
    return (end == null ? buckets.sum() : buckets.sumBelow(end.array())) - below;
  }

  /// The start of a range, up to the end of its index or else up to the next index.
  Stretch firstStretch(KeyRange range) {
    byte[] boundary = floor(range.start());
    BucketKeys index = indexes.get(boundary);
    byte[] end = index == null ? indexes.higherKey(boundary) : buckets.higherKey(boundary);
    return new Stretch(
        end != null && range.wants(Bytes.wrap(end))
            ? new KeyRange(range.start(), Bytes.wrap(end))
            : range,
        index == null ? null : index.within(range));
  }

  /// The number of keys in the range. It walks no key outside it.
  public long count(KeyRange range, Counter walk) {
    byte[] second = buckets.higherKey(range.start().array());
    if (second == null || !range.wants(Bytes.wrap(second))) {
      return countInBucket(range, walk);
    }
    long count =
        countInBucket(new KeyRange(range.start(), Bytes.wrap(second)), walk)
            - buckets.sumBelow(second);
    Bytes end = range.end();
    if (end == null) {
      return count + buckets.sum();
    }
    byte[] last = floor(end);
    return count
        + buckets.sumBelow(last)
        + countInBucket(new KeyRange(Bytes.wrap(last), end), walk);
  }

  private long countInBucket(KeyRange part, Counter walk) {
    List<Bytes> keys = firstStretch(part).keys();
    return keys != null
        ? keys.size()
        : part.isEmpty() ? 0 : bucket(floor(part.start())).countIn(part, walk);
  }

  private byte[] floor(Bytes key) {
    byte[] boundary = buckets.floorKey(key.array());
    if (boundary == null) {
      throw Invariant.unreachable("the first bucket begins at the empty key");
    }
    return boundary;
  }

  private Bucket bucket(byte[] boundary) {
    Bucket bucket = buckets.get(boundary);
    return bucket == null ? new Bucket(0, 0) : bucket;
  }

  private long countOf(byte[] boundary) {
    return bucket(boundary).count();
  }

  private boolean hasIndex(byte[] boundary) {
    return indexes.get(boundary) != null;
  }

  private KeyCounts with(byte[] boundary, Bucket bucket) {
    return new KeyCounts(buckets.put(boundary, bucket, bucket.count()), indexes);
  }

  private KeyCounts withIndex(byte[] boundary, @Nullable BucketKeys index) {
    return new KeyCounts(
        buckets,
        index == null ? indexes.remove(boundary) : indexes.put(boundary, index, index.bytes()));
  }

  private KeyCounts without(byte[] boundary) {
    return new KeyCounts(buckets.remove(boundary), indexes.remove(boundary));
  }

  /// The changes of one batch.
  public static final class Edit {

    private KeyCounts counts;

    /// Buckets not yet in `counts`, by boundary. Most batches change a bucket many times.
    private final TreeMap<byte[], Bucket> pending = new TreeMap<>(Arrays::compareUnsigned);

    /// The buckets whose stored rows are out of date.
    private final TreeSet<byte[]> changed = new TreeSet<>(Arrays::compareUnsigned);

    public Edit(KeyCounts counts) {
      this.counts = counts;
    }

    public void add(Bytes key, long delta) {
      byte[] boundary = counts.floor(key);
      BucketKeys index = counts.indexes.get(boundary);
      if (index != null) {
        setIndex(boundary, index.with(key, delta));
      }
      pending.compute(
          boundary,
          (_, bucket) ->
              (bucket == null ? counts.bucket(boundary) : bucket)
                  .with(key, delta, delta < 0 && index == null ? 1 : 0));
    }

    public KeyCounts counts() {
      pending.forEach((boundary, bucket) -> {
        Invariant.check(
            bucket.count() >= 0, "no bucket holds less than nothing", bucket.count(), 0);
        set(boundary, bucket);
      });
      pending.clear();
      return counts;
    }

    /// Builds indexes, splits large buckets, merges small ones, and writes the changed rows.
    public KeyCounts write(KvStore.Batch batch, Keyspace keys) {
      counts();
      byte[][] boundaries = changed.toArray(byte[][]::new);
      for (byte[] boundary : boundaries) {
        Bucket bucket = counts.bucket(boundary);
        if (bucket.count() > MAX_BUCKET) {
          split(boundary, bucket.count(), keys);
        } else if (bucket.deletions() >= MIN_DELETIONS + bucket.count() / 2) {
          setIndex(boundary, readIndex(range(boundary, boundary), bucket.count(), keys));
          set(boundary, new Bucket(bucket.count(), 0));
        }
      }
      for (byte[] boundary : boundaries) {
        if (counts.countOf(boundary) < SMALL_BUCKET && counts.buckets.get(boundary) != null) {
          maybeMerge(boundary, counts.buckets.higherKey(boundary), keys);
          maybeMerge(counts.buckets.lowerKey(boundary), boundary, keys);
        }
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
      try (KeyWalk walk = keys.walk(range(boundary, boundary))) {
        while (walk.next()) {
          if (inPart >= HALF_BUCKET
              && isBoundary(walk.key(), inPart)
              && count - seen >= SMALL_BUCKET) {
            set(part, new Bucket(inPart, 0));
            part = walk.key().array();
            inPart = 0;
          }
          inPart++;
          seen++;
        }
      }
      set(part, new Bucket(inPart, 0));
      setIndex(boundary, null);
      Invariant.check(seen == count, "a bucket's count is that of its keys", seen, count);
    }

    /// Boundaries stay in memory, so a long key is passed over for a shorter one that follows.
    private static boolean isBoundary(Bytes key, long keysBefore) {
      long passed = keysBefore - HALF_BUCKET;
      return passed
          >= Math.min(SMALL_BUCKET, key.length() / (KeyValue.MAX_KEY_BYTES / SMALL_BUCKET));
    }

    /// The range of adjacent buckets.
    private KeyRange range(byte[] first, byte[] last) {
      byte[] end = counts.buckets.higherKey(last);
      return new KeyRange(Bytes.wrap(first), end == null ? null : Bytes.wrap(end));
    }

    private void maybeMerge(byte @Nullable [] left, byte @Nullable [] right, Keyspace keys) {
      if (left == null || right == null) {
        return;
      }
      Bucket both = counts.bucket(left).plus(counts.bucket(right));
      if (both.count() <= HALF_BUCKET) {
        if (counts.hasIndex(left) || counts.hasIndex(right)) {
          setIndex(left, readIndex(range(left, right), both.count(), keys));
        }
        set(left, both);
        counts = counts.without(right);
        changed.add(right);
      }
    }

    private static @Nullable BucketKeys readIndex(KeyRange range, long count, Keyspace keys) {
      BucketKeys index = count == 0 ? BucketKeys.NONE : BucketKeys.read(keys, range);
      long seen = index == null ? count : index.keys().size();
      Invariant.check(seen == count, "a bucket's count is that of its keys", seen, count);
      return index;
    }

    private void setIndex(byte[] boundary, @Nullable BucketKeys index) {
      if (counts.indexes.sum() > MAX_INDEX_BYTES) {
        counts = new KeyCounts(counts.buckets, SortedTree.empty());
      }
      counts = counts.withIndex(boundary, index);
    }

    private void set(byte[] boundary, Bucket bucket) {
      counts = counts.with(boundary, bucket);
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
    return Collections.max(rows().values());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof KeyCounts counts && rows().equals(counts.rows());
  }

  @Override
  public int hashCode() {
    return rows().hashCode();
  }

  SortedMap<Bytes, Long> rows() {
    var rows = new TreeMap<Bytes, Long>();
    SortedTree.Walk<Bucket> walk = buckets.walk();
    while (walk.next()) {
      rows.put(Bytes.wrap(walk.key()), walk.value().count());
    }
    return rows;
  }
}
