package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// A transaction that only reads, answered from a view.
record TxnRead(ReadView view, BiFunction<ReadView, RangeQuery, Outcome> ranges) {

  Outcome answer(Command.Txn txn) {
    TxnPath path = TxnPath.of(txn, view.present());
    Outcome.Failure rejection = path.rejection(view.readable(), _ -> null);
    if (rejection != null) {
      return rejection;
    }
    Outcome.TxnDone done = read(path);
    return done == null ? new Outcome.ResponseTooLarge() : done.atRevision(view.revision());
  }

  /// Returns null if the responses do not fit in the budget.
  private Outcome.@Nullable TxnDone read(TxnPath path) {
    var nested = path.nested().iterator();
    List<Outcome.OperationSuccess> responses = new ArrayList<>();
    for (Operation operation : path.branch()) {
      Outcome.OperationSuccess response =
          switch (operation) {
            case RangeQuery range ->
                ranges.apply(view, range) instanceof Outcome.Ranged ranged ? ranged : null;
            case Command.Txn _ -> read(nested.next());
            case Command.Put _, Command.DeleteRange _ -> throw writes();
          };
      if (response == null) {
        return null;
      }
      responses.add(response);
    }
    return new Outcome.TxnDone(0, path.succeeded(), responses);
  }

  private static Invariant.Violation writes() {
    return Invariant.unreachable("a transaction that writes is not read from a view");
  }
}
