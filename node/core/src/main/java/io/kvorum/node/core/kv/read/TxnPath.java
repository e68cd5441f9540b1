package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Compare;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The branches that a transaction takes: its own, and those of the transactions nested in it.
///
/// All compares are evaluated before anything is written, those of nested transactions too, so a
/// path never depends on what its own operations do.
///
/// @param nested one path for each nested transaction of the branch, in order
public record TxnPath(boolean succeeded, List<Operation> branch, List<TxnPath> nested) {

  public static TxnPath of(Command.Txn txn, Keyspace keys) {
    boolean succeeded = holds(txn.compares(), keys);
    List<Operation> branch = succeeded ? txn.success() : txn.failure();
    var nested = new ArrayList<TxnPath>();
    for (Operation operation : branch) {
      if (operation instanceof Command.Txn inner) {
        nested.add(of(inner, keys));
      }
    }
    return new TxnPath(succeeded, branch, nested);
  }

  /// Finds the first operation on this path that must fail, before any of them runs.
  ///
  /// @param puts returns why a put must fail, or null
  public Outcome.@Nullable Failure rejection(
      ReadableRevisions readable, Function<Command.Put, Outcome.@Nullable Failure> puts) {
    Iterator<TxnPath> inner = nested.iterator();
    for (Operation operation : branch) {
      Outcome.Failure rejection =
          switch (operation) {
            case RangeQuery range -> readable.rejectionInTxn(range.revision());
            case Command.Put put -> puts.apply(put);
            case Command.DeleteRange _ -> null;
            case Command.Txn _ -> inner.next().rejection(readable, puts);
          };
      if (rejection != null) {
        return rejection;
      }
    }
    return null;
  }

  private static boolean holds(List<Compare> compares, Keyspace keys) {
    for (Compare compare : compares) {
      if (!holds(compare, keys)) {
        return false;
      }
    }
    return true;
  }

  private static boolean holds(Compare compare, Keyspace keys) {
    boolean needsValue = compare.target() == Compare.Target.VALUE;
    if (compare.rangeEnd().isEmpty()) {
      return holds(compare, needsValue ? keys.get(compare.key()) : keys.head(compare.key()));
    }
    boolean empty = true;
    try (KeyWalk walk = keys.walk(compare.range())) {
      while (walk.next()) {
        empty = false;
        if (!holds(compare, needsValue ? walk.stored() : walk.head())) {
          return false;
        }
      }
    }
    return !empty || holds(compare, (StoredVersion) null);
  }

  /// A missing key has no value to compare, and 0 for all else.
  private static boolean holds(Compare compare, @Nullable StoredVersion stored) {
    if (stored == null && compare.target() == Compare.Target.VALUE) {
      return false;
    }
    int order = order(compare, stored == null ? MISSING : stored);
    return switch (compare.result()) {
      case EQUAL -> order == 0;
      case NOT_EQUAL -> order != 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      case UNKNOWN -> true;
    };
  }

  private static final StoredVersion MISSING = new StoredVersion(0, 0, 0, 0, 0, Bytes.EMPTY);

  private static int order(Compare compare, StoredVersion stored) {
    return switch (compare.target()) {
      case VERSION -> Long.compare(stored.version(), compare.number());
      case CREATE -> Long.compare(stored.create(), compare.number());
      case MOD -> Long.compare(stored.mod(), compare.number());
      case LEASE -> Long.compare(stored.lease(), compare.number());
      case VALUE -> stored.value().compareTo(compare.value());
      case UNKNOWN -> 0;
    };
  }
}
