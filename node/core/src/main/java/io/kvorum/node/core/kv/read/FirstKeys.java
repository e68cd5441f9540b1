package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// Selects the first keys in a query's sort order, up to its limit. Ties stay in key order.
final class FirstKeys {

  /// A key from the walk. `place` is the number of keys before it.
  private record Found(KeyValue kv, long place) {
    long bytes() {
      return (long) kv.key().length() + kv.value().length();
    }
  }

  private final RangeQuery query;
  private final Comparator<Found> order;

  /// Without a limit: all keys, in walk order.
  private final List<Found> all = new ArrayList<>();

  /// With a limit: the best keys so far. The head sorts last and is evicted first.
  private final PriorityQueue<Found> first;

  private long places;

  FirstKeys(RangeQuery query) {
    this.query = query;
    order = order(query);
    first = new PriorityQueue<>(order.reversed());
  }

  private static Comparator<Found> order(RangeQuery query) {
    Comparator<Found> byPlace = Comparator.comparingLong(Found::place);
    if (query.isInKeyOrder()) {
      return byPlace;
    }
    Comparator<KeyValue> ascending =
        switch (query.target()) {
          case KEY -> Comparator.comparing(KeyValue::key);
          case VERSION -> Comparator.comparingLong(KeyValue::version);
          case CREATE -> Comparator.comparingLong(KeyValue::createRevision);
          case MOD -> Comparator.comparingLong(KeyValue::modRevision);
          case VALUE -> Comparator.comparing(KeyValue::value);
        };
    Comparator<KeyValue> wanted =
        switch (query.order()) {
          case NONE, ASCEND -> ascending;
          case DESCEND -> ascending.reversed();
        };
    return Comparator.comparing(Found::kv, wanted).thenComparing(byPlace);
  }

  /// Adds the walk's next key; false if it does not fit in the budget.
  ///
  /// A key that evicts another reuses its reservation, so with a limit the total is about the size
  /// of the response.
  boolean maybeAdd(KeyValue kv, ResponseBudget room) {
    var found = new Found(kept(kv), places++);
    if (query.limit() <= 0) {
      all.add(found);
      return room.maybeTake(found.kv());
    }
    if (first.size() < query.limit()) {
      first.add(found);
      return room.maybeTake(found.kv());
    }
    Found last = first.element();
    if (order.compare(found, last) >= 0) {
      return true;
    }
    first.remove();
    first.add(found);
    long more = found.bytes() - last.bytes();
    return more <= 0 || room.maybeTake(more);
  }

  /// Drops the value if it is neither returned nor used for sorting.
  private KeyValue kept(KeyValue kv) {
    boolean compared = query.target() == RangeQuery.SortTarget.VALUE;
    return query.keysOnly() && !compared ? kv.withoutValue() : kv;
  }

  List<KeyValue> inOrder() {
    List<Found> found = query.limit() <= 0 ? all : new ArrayList<>(first);
    if (query.limit() > 0 || !query.isInKeyOrder()) {
      found.sort(order);
    }
    return found.stream().map(Found::kv).toList();
  }
}
