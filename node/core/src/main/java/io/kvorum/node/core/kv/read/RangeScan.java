package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Function;

/// The field `kvs` of a range response, which is measured first and then written in chunks.
///
/// Measuring reads no large value that is still current. Between chunks it holds only a position,
/// or what it has sorted. Any view that can read the revision gives the same bytes.
public final class RangeScan {
  /// The most that the tags and numbers of one key-value take.
  private static final int FIELD_BYTES = 64;

  private final RangeQuery query;
  private final long revision;
  private final Function<ReadView, Keyspace> keysIn;

  /// The keys that are still to be written, unless they come in key order.
  private final ArrayDeque<FirstKeys.Found> sorted = new ArrayDeque<>();

  private Bytes nextKey;
  private long remainingBytes;
  private int largestBytes;

  /// Where the bytes go. The array is used again after the call.
  @FunctionalInterface
  public interface Sink {
    void write(byte[] bytes, int from, int length);
  }

  /// @param revision the one that the query reads
  public RangeScan(RangeQuery query, long revision) {
    this(query, revision, view -> view.keysOf(revision));
  }

  RangeScan(RangeQuery query, long revision, Function<ReadView, Keyspace> keysIn) {
    this.keysIn = keysIn;
    this.query = query;
    this.revision = revision;
    nextKey = query.key();
  }

  /// Answers like [ReadView#range].
  public Outcome read(ReadView view, ResponseBudget room) {
    Outcome.Failure rejection = view.readable().rejection(query.revision());
    if (rejection != null) {
      return rejection;
    }
    RangeResult result = RangeRead.answer(keysIn.apply(view), query, revision, null, room);
    return result == null
        ? new Outcome.ResponseTooLarge()
        : new Outcome.Ranged(view.revision(), result);
  }

  /// Like [#read], but the result lists no key-values. Call it once.
  public Outcome measure(ReadView view, ResponseBudget room) {
    if (!room.tryAcquire(
        (long) ResponseBudget.OVERHEAD_BYTES + query.key().length() + query.rangeEnd().length())) {
      return new Outcome.ResponseTooLarge();
    }
    if (query.countOnly()
        || query.range().isEmpty()
        || view.readable().rejection(query.revision()) != null) {
      return read(view, room);
    }
    if (!query.isInKeyOrder()) {
      return measureSorted(view, room);
    }
    Keyspace keys = keysIn.apply(view);
    long left = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    long walked = 0;
    try (KeyWalk walk = keys.walk(query.range())) {
      while (left >= 0 && walk.next()) {
        walked++;
        Bytes key = walk.key();
        StoredVersion head = walk.head();
        if (query.filter().passes(head.of(key)) && --left >= 0) {
          count(view, key, head);
        }
      }
    }
    boolean more = left < 0;
    return new Outcome.Ranged(
        view.revision(),
        new RangeResult(List.of(), more, more ? keys.count(query.range()) : walked));
  }

  private Outcome measureSorted(ReadView view, ResponseBudget room) {
    var first = new FirstKeys(query.withKeysOnly());
    RangeResult result = first.select(keysIn.apply(view), room);
    if (result == null) {
      return new Outcome.ResponseTooLarge();
    }
    sorted.addAll(first.inOrder());
    sorted.forEach(found -> count(view, found.key(), found.head()));
    return new Outcome.Ranged(view.revision(), result);
  }

  /// A value that measuring has not read counts against the read limit now, because a response that
  /// has begun cannot be rejected.
  private void count(ReadView view, Bytes key, StoredVersion head) {
    if (head.lacksValue() && !query.keysOnly()) {
      view.charge(1, head.valueLength());
    }
    int bytes = KeyValueFormat.bytesSize(KeyValueFormat.size(key, head, valueLength(head)));
    remainingBytes += bytes;
    largestBytes = Math.max(largestBytes, bytes);
  }

  private int valueLength(StoredVersion head) {
    return query.keysOnly() ? 0 : head.valueLength();
  }

  public long remainingBytes() {
    return remainingBytes;
  }

  /// The size of the largest key-value. A chunk must have room for it.
  public int largestBytes() {
    return largestBytes;
  }

  /// Writes as many of the next key-values as fit. Returns false if the view has compacted them.
  ///
  /// @param tag that of the field in its response
  public boolean maybeWrite(ReadView view, byte tag, int maxBytes, Sink sink) {
    if (view.readable().rejection(revision) != null) {
      return false;
    }
    Keyspace keys = keysIn.apply(view);
    var chunk = new Chunk(view.reader(), tag, maxBytes, sink);
    if (query.isInKeyOrder()) {
      writeInKeyOrder(keys, chunk);
    }
    while (!sorted.isEmpty() && chunk.maybeAdd(sorted.element().key(), sorted.element().head())) {
      sorted.remove();
    }
    return true;
  }

  private void writeInKeyOrder(Keyspace keys, Chunk chunk) {
    try (KeyWalk walk = keys.walk(new KeyRange(nextKey, query.range().end()))) {
      while (remainingBytes > 0) {
        Invariant.check(walk.next(), "a revision keeps its keys");
        nextKey = walk.key();
        StoredVersion head = walk.head();
        if (query.filter().passes(head.of(nextKey)) && !chunk.maybeAdd(nextKey, head)) {
          return;
        }
      }
    }
  }

  private final class Chunk {
    private final ListedValues values;
    private final byte tag;
    private final Sink sink;
    private int freeBytes;
    private byte[] fields = Rows.NOTHING;

    Chunk(KvStore.Reader reader, byte tag, int freeBytes, Sink sink) {
      this.tag = tag;
      values = new ListedValues(reader);
      this.freeBytes = freeBytes;
      this.sink = sink;
    }

    boolean maybeAdd(Bytes key, StoredVersion head) {
      int valueLength = valueLength(head);
      int size = KeyValueFormat.size(key, head, valueLength);
      int bytes = KeyValueFormat.bytesSize(size);
      if (bytes > freeBytes) {
        return false;
      }
      freeBytes -= bytes;
      remainingBytes -= bytes;
      Invariant.check(remainingBytes >= 0, "a range is as long as it was measured");
      if (fields.length < FIELD_BYTES + key.length()) {
        fields = new byte[FIELD_BYTES + key.length()];
      }
      int at = KeyValueFormat.writeField(tag, size, fields, 0);
      sink.write(fields, 0, KeyValueFormat.writeBeforeValue(key, head, valueLength, fields, at));
      if (valueLength > 0 && head.lacksValue()) {
        values.writeValue(head, sink);
      } else {
        sink.write(head.value().backingArray(), head.value().offset(), valueLength);
      }
      sink.write(fields, 0, KeyValueFormat.writeAfterValue(head.lease(), fields, 0));
      return true;
    }
  }
}
