package io.kvorum.node.core.kv.model;

import java.util.List;
import java.util.function.Consumer;

/// The amount of work in a transaction, including both branches and nested transactions.
///
/// A small request can read the same keys thousands of times. Once it is in the log, every member
/// must run it and can apply nothing else meanwhile. A large transaction therefore has a read limit
/// (`MeteredSnapshot`), and one that writes gets a dry run before it is proposed.
public final class TxnWork {

  /// Locks, elections and the Kubernetes API server need fewer.
  private static final int LIGHTWEIGHT_RANGES = 4;

  /// More than a transaction can hold without nesting, unless `--max-txn-ops` was raised.
  private static final int LIGHTWEIGHT_OPERATIONS = 400;

  private static final int OPERATION_BYTES = 128;

  private int bytes;
  private long operations;
  private long ranges;

  private TxnWork() {}

  public static TxnWork of(Command.Txn txn) {
    var work = new TxnWork();
    work.countValues(txn);
    forEach(txn, work::count);
    return work;
  }

  private void count(Operation operation) {
    operations++;
    bytes += OPERATION_BYTES;
    if (operation instanceof RangeQuery read) {
      ranges += read.rangeEnd().isEmpty() ? 0 : 1;
      bytes += read.key().length() + read.rangeEnd().length();
    } else if (operation instanceof Command.Put put) {
      bytes += put.key().length() + put.value().length();
    } else if (operation instanceof Command.Txn nested) {
      countValues(nested);
    }
  }

  private void countValues(Command.Txn txn) {
    txn.compares().forEach(compare -> bytes += compare.value().length());
  }

  /// Whether it costs no more than a few ordinary requests, in any state.
  public boolean isLightweight() {
    return ranges <= LIGHTWEIGHT_RANGES && operations <= LIGHTWEIGHT_OPERATIONS;
  }

  /// The number of compares and operations.
  long operations() {
    return operations;
  }

  /// The approximate memory of the transaction itself.
  public int bytes() {
    return bytes;
  }

  /// Visits every operation. A compare or a deletion is visited as the read of its keys.
  public static void forEach(Command.Txn txn, Consumer<Operation> visitor) {
    for (Compare compare : txn.compares()) {
      boolean readsValues = compare.target() == Compare.Target.VALUE;
      visitor.accept(readOf(compare.key(), compare.rangeEnd(), readsValues));
    }
    forEach(txn.success(), visitor);
    forEach(txn.failure(), visitor);
  }

  private static void forEach(List<Operation> branch, Consumer<Operation> visitor) {
    for (Operation operation : branch) {
      visitor.accept(
          operation instanceof Command.DeleteRange(Bytes key, Bytes rangeEnd, boolean returnsValues)
              ? readOf(key, rangeEnd, returnsValues)
              : operation);
      if (operation instanceof Command.Txn nested) {
        forEach(nested, visitor);
      }
    }
  }

  private static RangeQuery readOf(Bytes key, Bytes rangeEnd, boolean withValues) {
    RangeQuery read = RangeQuery.of(key, rangeEnd);
    return withValues ? read : read.withKeysOnly();
  }
}
