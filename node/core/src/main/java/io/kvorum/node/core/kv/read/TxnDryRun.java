package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.TxnWork;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Finds out whether a transaction that writes would stay within the read limit. Once it is in the
/// log, it cannot be rejected for its work.
///
/// It measures each range as a response would, in both branches, because the state may change
/// before the transaction is applied. It decides nothing else: only the state machine knows whether
/// a read at a compacted revision is in the branch that is taken.
public final class TxnDryRun {
  private final ReadView limited;

  /// The keys of the operations so far, with the length of the value that each may get.
  private final TreeMap<Bytes, Integer> touched = new TreeMap<>();

  private TxnDryRun(ReadView limited) {
    this.limited = limited;
  }

  public static boolean isNeeded(Command.Txn txn) {
    return !TxnWork.of(txn).isLightweight();
  }

  /// This is slow, because it performs the reads.
  public static boolean isTooMuchWork(Command.Txn txn, ReadView view) {
    Outcome outcome =
        view.withReadLimit(
            txn,
            limited -> {
              TxnWork.forEach(txn, new TxnDryRun(limited)::measure);
              return new Outcome.TxnDone(view.revision(), true, List.of());
            });
    return outcome instanceof Outcome.TooMuchWork;
  }

  private void measure(Operation operation) {
    if (operation instanceof RangeQuery query) {
      RangeQuery unsorted = withoutSorting(query).withRevision(query.revision());
      chargeTouched(unsorted);
      // A future revision may have come by then.
      long revision = limited.revisionOf(query);
      var _ =
          new RangeScan(unsorted.withRevision(revision), revision)
              .measure(limited, ResponseBudget.ENDLESS);
      touched.putIfAbsent(query.key(), 0);
    } else if (operation instanceof Command.Put put) {
      touched.merge(put.key(), put.value().length(), Math::max);
    }
  }

  /// A range also scans the keys that the transaction touched earlier, and reads what it put there.
  private void chargeTouched(RangeQuery query) {
    boolean readsValues = !query.keysOnly() && !query.countOnly() && query.revision() <= 0;
    KeyRange range = query.range();
    for (Map.Entry<Bytes, Integer> each : touched.tailMap(query.key()).entrySet()) {
      if (!range.wants(each.getKey())) {
        return;
      }
      limited.charge(1, readsValues ? each.getValue() : 0);
    }
  }

  /// Returns a query that reads at least as much, and holds no keys in memory.
  private static RangeQuery withoutSorting(RangeQuery query) {
    if (query.endsAtLimit()) {
      return query;
    }
    boolean comparesValues = query.target() == RangeQuery.SortTarget.VALUE;
    RangeQuery all = RangeQuery.of(query.key(), query.rangeEnd());
    all = query.countOnly() ? all.withCountOnly() : all;
    all = query.keysOnly() && !comparesValues ? all.withKeysOnly() : all;
    return comparesValues ? all : all.withFilter(query.filter());
  }
}
