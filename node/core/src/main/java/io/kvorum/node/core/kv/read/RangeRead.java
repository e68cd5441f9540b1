package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Answers range queries from a keyspace: it counts, filters, sorts and limits, in that order.
///
/// It holds only the keys of the response in memory, even for a sorted range with a limit.
public final class RangeRead {

  private final Keyspace keys;
  private final RangeQuery query;
  private final ResponseBudget room;
  private final Consumer<KeyValue> sink;

  /// @param sink gets the key-values in order; the result then lists none
  RangeRead(Keyspace keys, RangeQuery query, ResponseBudget room, Consumer<KeyValue> sink) {
    this.keys = keys;
    this.query = query;
    this.room = room;
    this.sink = sink;
  }

  /// Answers from the keys at the revision; null if the response does not fit in the budget.
  /// `counts` is given only for a revision that can no longer change, not in the middle of a
  /// transaction.
  public static @Nullable RangeResult answer(
      Keyspace keys,
      RangeQuery query,
      long revision,
      @Nullable PageCounts counts,
      ResponseBudget room) {
    var kvs = new ArrayList<KeyValue>();
    RangeResult result = new RangeRead(keys, query, room, kvs::add).read(revision, counts);
    return result == null ? null : new RangeResult(kvs, result.more(), result.count());
  }

  /// Like [#answer], but passes the key-values to the sink.
  @Nullable RangeResult read(long revision, @Nullable PageCounts counts) {
    if (query.range().isEmpty()) {
      return new RangeResult(List.of(), false, 0);
    }
    if (!query.rangeEnd().isEmpty() && query.countOnly()) {
      return new RangeResult(List.of(), false, count(keys, query, revision, counts));
    }
    if (query.rangeEnd().isEmpty()) {
      return single();
    }
    return query.isInKeyOrder() && query.filter().isNone() ? page(revision, counts) : whole();
  }

  private @Nullable RangeResult single() {
    StoredVersion stored =
        query.countOnly() || query.keysOnly() ? keys.head(query.key()) : keys.get(query.key());
    if (stored == null) {
      return new RangeResult(List.of(), false, 0);
    }
    KeyValue kv = stored.of(query.key());
    if (query.countOnly() || !query.filter().passes(kv)) {
      return new RangeResult(List.of(), false, 1);
    }
    return maybePass(kv) ? new RangeResult(List.of(), false, 1) : null;
  }

  private boolean maybePass(KeyValue kv) {
    KeyValue shown = shape(kv);
    if (!room.tryAcquire(shown)) {
      return false;
    }
    sink.accept(shown);
    return true;
  }

  /// Stops walking at the limit, and computes the count separately.
  private @Nullable RangeResult page(long revision, @Nullable PageCounts counts) {
    long limit = query.limit() > 0 ? query.limit() : Long.MAX_VALUE;
    long passed = 0;
    boolean more = false;
    Bytes last = query.key();
    try (KeyWalk walk = keys.walk(query.range())) {
      while (walk.next()) {
        if (passed == limit) {
          more = true;
          break;
        }
        last = walk.key();
        if (!maybePass((query.keysOnly() ? walk.head() : walk.stored()).of(last))) {
          return null;
        }
        passed++;
      }
    }
    if (!more) {
      return new RangeResult(List.of(), false, passed);
    }
    long count = count(keys, query, revision, counts);
    if (counts != null) {
      counts.remember(revision, last.next(), query.rangeEnd(), count - passed);
    }
    return new RangeResult(List.of(), true, count);
  }

  private static long count(
      Keyspace keys, RangeQuery query, long revision, @Nullable PageCounts counts) {
    long known = counts == null ? -1 : counts.find(revision, query.key(), query.rangeEnd());
    return known >= 0 ? known : keys.count(query.range());
  }

  /// Walks the whole range, because the first keys in sort order are known only at the end. Only
  /// their large values are read.
  private @Nullable RangeResult whole() {
    var first = new FirstKeys(query);
    RangeResult result = first.select(keys, room);
    if (result == null) {
      return null;
    }
    for (FirstKeys.Found found : first.inOrder()) {
      KeyValue kv = found.head().of(found.key());
      if (!query.keysOnly() && found.head().lacksValue()) {
        kv = Objects.requireNonNull(keys.get(found.key())).of(found.key());
        if (!room.tryAcquire(kv.value().heldBytes())) {
          return null;
        }
      }
      sink.accept(shape(kv));
    }
    return result;
  }

  private KeyValue shape(KeyValue kv) {
    return query.keysOnly() ? kv.withoutValue() : kv;
  }
}
