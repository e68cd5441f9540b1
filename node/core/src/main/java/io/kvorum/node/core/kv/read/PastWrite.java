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
import java.util.List;
import java.util.stream.IntStream;

/// Reads the response to an applied write from the history. Each of its operations has seen its
/// keys as they were either before the write or after it.
public record PastWrite(ReadView view, Outcome.AnswerLeftOut applied, ResponseBudget room) {

  /// Whether that holds for a write. It does not if, say, a range lies between two puts into it.
  public static boolean isReadable(Operation write) {
    return !(write instanceof Command.Txn txn)
        || (TxnWork.of(txn).isLightweight()
            && isReadable(txn.success())
            && isReadable(txn.failure()));
  }

  private static boolean isReadable(List<Operation> branch) {
    return branch.stream().noneMatch(Command.Txn.class::isInstance)
        && IntStream.range(0, branch.size())
            .noneMatch(i ->
                changes(branch.subList(0, i), branch.get(i))
                    && changes(branch.subList(i, branch.size()), branch.get(i)));
  }

  private static boolean changes(List<Operation> operations, Operation reader) {
    KeyRange read = queryOf(reader).range();
    return operations.stream()
        .filter(Command.class::isInstance)
        .map(write -> queryOf(write).range())
        .anyMatch(written -> written.wants(read.start()) || read.wants(written.start()));
  }

  private static RangeQuery queryOf(Operation operation) {
    return switch (operation) {
      case RangeQuery query -> query;
      case Command.Put put -> previous(RangeQuery.of(put.key()), put.previousWanted());
      case Command.DeleteRange delete ->
          previous(RangeQuery.of(delete.key(), delete.rangeEnd()), delete.previousWanted());
      case Command.Txn _ -> throw Invariant.unreachable("a nested transaction is not readable");
    };
  }

  private static RangeQuery previous(RangeQuery keys, boolean wanted) {
    return wanted ? keys : keys.withCountOnly();
  }

  /// The outcome that a readable write had, or `RevisionCompacted` or `AnswerTooLarge`.
  public Outcome read(Operation write) {
    Outcome.Failure refusal = view.readable().refusal(applied.before());
    if (refusal != null) {
      return refusal;
    }
    if (!(write instanceof Command.Txn txn)) {
      return read(write, applied.before(), applied.before());
    }
    TxnPath path = TxnPath.of(txn, view.keysOf(applied.before()));
    var responses = new ArrayList<Outcome.OperationSuccess>();
    for (Operation next : path.branch()) {
      boolean isChanged = changes(path.branch().subList(0, responses.size()), next);
      Outcome outcome =
          read(
              next,
              isChanged ? applied.revision() : applied.before(),
              responses.isEmpty() ? applied.before() : responses.getLast().revision());
      if (!(outcome instanceof Outcome.OperationSuccess response)) {
        return outcome;
      }
      responses.add(response);
    }
    return new Outcome.TxnDone(applied.revision(), path.succeeded(), responses);
  }

  /// @param seen the revision that shows the keys as the operation found them
  /// @param reached the revision in the response to the operation before
  private Outcome read(Operation operation, long seen, long reached) {
    RangeQuery query = queryOf(operation);
    long revision = query.revision() > 0 ? query.revision() : seen;
    Outcome.Failure refusal = view.readable().refusal(revision);
    if (refusal != null) {
      return refusal;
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
