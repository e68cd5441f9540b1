package io.kvorum.node.core.kv.read;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.model.TxnWork;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Reads the response to an applied write from the history. Each of its operations has seen its
/// keys as they were either before the write or after it.
public record PastWrite(ReadView view, Outcome.AnswerOmitted applied, ResponseBudget room) {

  /// Whether that holds for a write. It does not if, say, a range lies between two puts into it.
  public static boolean isReadable(Operation write) {
    return !(write instanceof Command.Txn txn)
        || (TxnWork.of(txn).isLightweight() && isReadable(List.of(txn), List.of(), List.of()));
  }

  /// @param earlier the operations of enclosing transactions before this branch
  /// @param later those after it
  private static boolean isReadable(
      List<Operation> branch, List<Operation> earlier, List<Operation> later) {
    return IntStream.range(0, branch.size())
        .allMatch(i -> {
          Operation next = branch.get(i);
          List<Operation> before = concat(earlier, branch.subList(0, i));
          List<Operation> after = concat(branch.subList(i + 1, branch.size()), later);
          return next instanceof Command.Txn txn
              ? isReadable(txn.success(), before, after) && isReadable(txn.failure(), before, after)
              : !changes(before, next) || (next instanceof RangeQuery && !changes(after, next));
        });
  }

  private static List<Operation> concat(List<Operation> first, List<Operation> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private static boolean changes(List<Operation> operations, Operation reader) {
    KeyRange read = queryOf(reader).range();
    return operations.stream()
        .filter(Command.class::isInstance)
        .anyMatch(write ->
            write instanceof Command.Txn txn
                ? changes(txn.success(), reader) || changes(txn.failure(), reader)
                : overlap(queryOf(write).range(), read));
  }

  private static boolean overlap(KeyRange first, KeyRange second) {
    return first.wants(second.start()) || second.wants(first.start());
  }

  private static RangeQuery queryOf(Operation operation) {
    return switch (operation) {
      case RangeQuery query -> query;
      case Command.Put put -> previous(RangeQuery.of(put.key()), put.previousWanted());
      case Command.DeleteRange delete ->
          previous(RangeQuery.of(delete.key(), delete.rangeEnd()), delete.previousWanted());
      case Command.Txn _ -> throw Invariant.unreachable("a transaction is read in parts");
    };
  }

  private static RangeQuery previous(RangeQuery keys, boolean wanted) {
    return wanted ? keys : keys.withCountOnly();
  }

  /// The outcome that a readable write had, or `RevisionCompacted` or `AnswerTooLarge`.
  public Outcome read(Operation write) {
    Outcome.Failure rejection = view.readable().rejection(applied.before());
    if (rejection != null) {
      return rejection;
    }
    if (!(write instanceof Command.Txn txn)) {
      return read(write, applied.before(), applied.before());
    }
    Outcome outcome = read(TxnPath.of(txn, view.keysOf(applied.before())), new Progress());
    return outcome instanceof Outcome.TxnDone done ? done.atRevision(applied.revision()) : outcome;
  }

  /// The operations that were read so far, and the revision in the response to the last.
  private final class Progress {
    final List<Operation> operations = new ArrayList<>();
    long revision = applied.before();
  }

  private Outcome read(TxnPath path, Progress done) {
    var responses = new ArrayList<Outcome.OperationSuccess>();
    Iterator<TxnPath> nested = path.nested().iterator();
    for (Operation next : path.branch()) {
      Outcome outcome =
          next instanceof Command.Txn
              ? read(nested.next(), done)
              : read(
                  next,
                  changes(done.operations, next) ? applied.revision() : applied.before(),
                  done.revision);
      if (!(outcome instanceof Outcome.OperationSuccess response)) {
        return outcome;
      }
      if (!(next instanceof Command.Txn)) {
        done.operations.add(next);
        done.revision = response.revision();
      }
      responses.add(response);
    }
    return new Outcome.TxnDone(0, path.succeeded(), responses);
  }

  /// @param seen the revision that shows the keys as the operation found them
  /// @param reached the revision in the response to the operation before
  private Outcome read(Operation operation, long seen, long reached) {
    RangeQuery query = queryOf(operation);
    long revision = query.revision() > 0 ? query.revision() : seen;
    Outcome.Failure rejection = view.readable().rejection(revision);
    if (rejection != null) {
      return rejection;
    }
    RangeResult found = RangeRead.answer(view.keysOf(revision), query, revision, null, room);
    if (found == null) {
      return new Outcome.AnswerTooLarge();
    }
    return switch (operation) {
      case Command.Put _ ->
          new Outcome.PutDone(
              applied.revision(), found.kvs().isEmpty() ? null : found.kvs().getFirst());
      case Command.DeleteRange _ ->
          new Outcome.Deleted(
              found.count() > 0 ? applied.revision() : reached, found.count(), found.kvs());
      case Operation _ -> new Outcome.Ranged(reached, found);
    };
  }
}
