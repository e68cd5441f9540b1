package io.kvorum.node.core.kv.model;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/// Validates a request without looking at the state, before it is proposed or read.
public final class CommandCheck {

  /// A transaction, including nested ones, holds at most this many times the operations allowed in
  /// one branch.
  private static final int MAX_FULL_BRANCHES = 128;

  private CommandCheck() {}

  /// Returns the reason to reject the command, if any. A transaction's compares and each of its
  /// branches are limited to `maxTxnOperations`. A nested transaction gets what its parents left of
  /// that limit.
  public static Optional<Outcome.Failure> rejection(Command command, int maxTxnOperations) {
    return switch (command) {
      case Command.Put put -> put(put);
      case Command.DeleteRange delete -> key(delete.key());
      case Command.Txn txn -> txn(txn, maxTxnOperations);
      case Command.LeaseGrant grant ->
          grant.ttlSeconds() > Lease.MAX_TTL_SECONDS
              ? Optional.of(new Outcome.LeaseTtlTooLarge(grant.ttlSeconds()))
              : Optional.empty();
      case Command.Compact _,
          Command.LeaseRevoke _,
          Command.LeaseCheckpoint _,
          Command.AlarmRequest _,
          Command.MemberAttributes _,
          Command.ClusterVersion _,
          Command.FeatureLevel _,
          Command.ChangeRecords _,
          ArchiveCommand _,
          StandbyCommand _,
          AuthCommand _,
          V2Command _ ->
          Optional.empty();
      case Command.OnBehalf(_, Command inner) -> rejection(inner, maxTxnOperations);
    };
  }

  public static Optional<Outcome.Failure> rejection(RangeQuery query) {
    return key(query.key());
  }

  /// Whether the command may store a key beyond [KeyValue#MAX_KEY_BYTES].
  public static boolean storesLongKey(Command command) {
    return switch (command) {
      case Command.Put put -> isLong(put.key());
      case Command.Txn txn -> storesLongKey(txn.success()) || storesLongKey(txn.failure());
      case StandbyCommand copy -> copy.changes().stream().anyMatch(kv -> isLong(kv.key()));
      case AuthCommand.SetTenant(_, Tenant tenant) -> isLong(tenant.prefix());
      case Command _ -> false;
    };
  }

  private static boolean storesLongKey(List<Operation> branch) {
    return branch.stream().anyMatch(each -> each instanceof Command write && storesLongKey(write));
  }

  private static boolean isLong(Bytes key) {
    return key.length() > KeyValue.MAX_KEY_BYTES;
  }

  private static Optional<Outcome.Failure> put(Command.Put put) {
    if (put.key().isEmpty()) {
      return Optional.of(new Outcome.EmptyKey());
    }
    if (put.ignoreValue() && !put.value().isEmpty()) {
      return Optional.of(new Outcome.ValueProvided());
    }
    if (put.ignoreLease() && put.lease() != 0) {
      return Optional.of(new Outcome.LeaseProvided());
    }
    return Optional.empty();
  }

  private static Optional<Outcome.Failure> key(Bytes key) {
    return key.isEmpty() ? Optional.of(new Outcome.EmptyKey()) : Optional.empty();
  }

  private static Optional<Outcome.Failure> txn(Command.Txn txn, int maxOperations) {
    Optional<Outcome.Failure> shape = shape(txn, maxOperations, maxOperations);
    if (shape.isPresent()) {
      return shape;
    }
    if (TxnWork.of(txn).operations() > (long) MAX_FULL_BRANCHES * maxOperations) {
      return Optional.of(new Outcome.TooManyOperations(maxOperations));
    }
    boolean duplicate = new Writes().add(txn.success()) || new Writes().add(txn.failure());
    return duplicate ? Optional.of(new Outcome.DuplicateKey()) : Optional.empty();
  }

  private static Optional<Outcome.Failure> shape(Command.Txn txn, int left, int limit) {
    int operations =
        Math.max(txn.compares().size(), Math.max(txn.success().size(), txn.failure().size()));
    if (operations > left) {
      return Optional.of(new Outcome.TooManyOperations(limit));
    }
    for (Compare compare : txn.compares()) {
      if (compare.key().isEmpty()) {
        return Optional.of(new Outcome.EmptyKey());
      }
    }
    for (List<Operation> branch : List.of(txn.success(), txn.failure())) {
      for (Operation operation : branch) {
        Optional<Outcome.Failure> rejection =
            switch (operation) {
              case RangeQuery range -> key(range.key());
              case Command.Put put -> put(put);
              case Command.DeleteRange delete -> key(delete.key());
              case Command.Txn nested -> shape(nested, left - operations, limit);
            };
        if (rejection.isPresent()) {
          return rejection;
        }
      }
    }
    return Optional.empty();
  }

  /// The keys that one branch may write, including its nested branches.
  private static final class Writes {
    private final TreeSet<Bytes> puts = new TreeSet<>();

    /// Keyed by start. Invariant: no range contains another, so the ends are sorted too.
    private final TreeMap<Bytes, KeyRange> deletes = new TreeMap<>();

    /// Adds a branch; true if a key of it would be put twice, or put and deleted.
    boolean add(List<Operation> branch) {
      addDeletes(branch);
      for (Operation operation : branch) {
        if (operation instanceof Command.Txn nested && addNested(nested)) {
          return true;
        }
      }
      for (Operation operation : branch) {
        if (operation instanceof Command.Put put && !addPut(put.key())) {
          return true;
        }
      }
      return false;
    }

    private void addDeletes(List<Operation> branch) {
      for (Operation operation : branch) {
        if (operation instanceof Command.DeleteRange delete) {
          addDelete(delete.range());
        }
      }
    }

    /// Only one branch of a nested transaction is taken, so both may put the same key.
    private boolean addNested(Command.Txn nested) {
      var success = new Writes();
      var failure = new Writes();
      if (success.add(nested.success()) || failure.add(nested.failure())) {
        return true;
      }
      var either = new TreeSet<Bytes>(success.puts);
      either.addAll(failure.puts);
      for (Bytes key : either) {
        if (!addPut(key)) {
          return true;
        }
      }
      success.deletes.values().forEach(this::addDelete);
      failure.deletes.values().forEach(this::addDelete);
      return false;
    }

    private boolean addPut(Bytes key) {
      var before = deletes.floorEntry(key);
      return (before == null || !before.getValue().wants(key)) && puts.add(key);
    }

    private void addDelete(KeyRange range) {
      var before = deletes.floorEntry(range.start());
      if (before != null && before.getValue().reaches(range)) {
        return;
      }
      var later = deletes.tailMap(range.start()).values().iterator();
      while (later.hasNext() && range.reaches(later.next())) {
        later.remove();
      }
      deletes.put(range.start(), range);
    }
  }
}
