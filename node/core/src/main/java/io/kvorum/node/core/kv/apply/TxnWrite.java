package io.kvorum.node.core.kv.apply;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Command;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.KeyValue;
import io.kvorum.node.core.kv.model.Operation;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.model.RangeQuery;
import io.kvorum.node.core.kv.model.RangeResult;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.core.kv.read.KeyWalk;
import io.kvorum.node.core.kv.read.Keyspace;
import io.kvorum.node.core.kv.read.RangeRead;
import io.kvorum.node.core.kv.read.ReadableRevisions;
import io.kvorum.node.core.kv.read.TxnPath;
import io.kvorum.node.core.kv.store.AppliedState;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.MetaRows;
import io.kvorum.node.core.kv.store.PartialEntry;
import io.kvorum.node.core.kv.store.Rows;
import io.kvorum.node.core.kv.store.StoredVersion;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Runs one command that writes keys: a put, a delete, a transaction or a lease revocation. All its
/// changes share one revision.
///
/// A command that is too large for one write to the store is written in parts, see `PartialEntry`.
///
/// Invariant: `sub` is the number of changes so far. The revision is used once `sub` is not 0.
final class TxnWrite {

  private final Workspace workspace;
  private final AppliedState before;
  private final Committed.CommandEntry entry;
  private final ResponseBudget room;

  /// The revision of its changes.
  private final long main;

  /// Operations before this one were applied before a restart.
  private final int firstOperation;

  /// The index of the running operation, counting nested ones.
  private int operation;

  private int sub;
  private boolean omitsResponse;

  /// @param done the progress of the entry before a restart, if any
  TxnWrite(
      Workspace workspace,
      AppliedState before,
      Committed.CommandEntry entry,
      ResponseBudget room,
      @Nullable PartialEntry done) {
    this.workspace = workspace;
    this.before = before;
    this.entry = entry;
    this.room = room;
    main = before.revision() + 1;
    firstOperation = done == null ? 0 : done.operation();
    sub = done == null ? 0 : done.sub();
  }

  /// Whether the response was omitted for lack of memory.
  boolean omitsResponse() {
    return omitsResponse;
  }

  private void maybeCommitPart() {
    if (sub > 0) {
      workspace.maybeCommitPart(before, entry, operation, sub);
    }
  }

  /// The revision after the changes so far. It goes into the response header.
  long revision() {
    return sub == 0 ? main - 1 : main;
  }

  /// Returns why the put must fail, or null. If both lease and key are missing, etcd reports the
  /// lease.
  Outcome.@Nullable Failure rejection(Command.Put put) {
    return rejection(missingLease(put), missingKey(put));
  }

  /// Like [#rejection(Command.Put)], but in a transaction, where etcd reports the key.
  private Outcome.@Nullable Failure rejectionInTxn(Command.Put put) {
    return rejection(missingKey(put), missingLease(put));
  }

  private static Outcome.@Nullable Failure rejection(
      Outcome.@Nullable Failure first, Outcome.@Nullable Failure second) {
    return first != null ? first : second;
  }

  private Outcome.@Nullable Failure missingLease(Command.Put put) {
    boolean missing = put.lease() != 0 && workspace.lease(put.lease()) == null;
    return missing ? new Outcome.LeaseNotFound(put.lease()) : null;
  }

  private Outcome.@Nullable Failure missingKey(Command.Put put) {
    boolean needsKey = put.ignoreValue() || put.ignoreLease();
    return needsKey && workspace.head(put.key()) == null ? new Outcome.KeyNotFound() : null;
  }

  Outcome.PutDone put(Command.Put put) {
    workspace.writeCounts.puts++;
    workspace.writeCounts.putBytes += (long) put.key().length() + put.value().length();
    maybeCommitPart();
    KeyValue previous = put.previousWanted() ? maybeShown(put.key()) : null;
    StoredVersion old = put.ignoreValue() ? workspace.get(put.key()) : workspace.head(put.key());
    workspace.writeCounts.copiedByEntry += put.ignoreValue() && old != null ? old.valueLength() : 0;
    workspace.put(put.key(), old == null ? first(put) : next(put, old));
    sub++;
    return new Outcome.PutDone(main, previous);
  }

  /// The key's current version, if it has one and the response has room for it.
  private @Nullable KeyValue maybeShown(Bytes key) {
    StoredVersion stored = omitsResponse ? null : workspace.get(key);
    if (stored == null) {
      return null;
    }
    KeyValue kv = stored.of(key);
    if (room.tryAcquire(kv)) {
      return kv;
    }
    omitsResponse = true;
    return null;
  }

  private StoredVersion first(Command.Put put) {
    return new StoredVersion(main, sub, main, 1, put.lease(), put.value());
  }

  private StoredVersion next(Command.Put put, StoredVersion old) {
    long lease = put.ignoreLease() ? old.lease() : put.lease();
    Bytes value = put.ignoreValue() ? old.value() : put.value();
    return new StoredVersion(main, sub, old.create(), old.version() + 1, lease, value);
  }

  Outcome.Deleted delete(Command.DeleteRange delete) {
    workspace.writeCounts.deletes++;
    var previous = new ArrayList<KeyValue>();
    long count = 0;
    KeyRange left = delete.range();
    boolean more = !left.isEmpty();
    while (more) {
      Portion portion = portion(left);
      if (portion.keys.size() > 1) {
        workspace.prepareDeletion(portion.keys, delete.previousWanted() && !omitsResponse);
      }
      for (Bytes key : portion.keys) {
        KeyValue shown = delete.previousWanted() ? maybeShown(key) : null;
        if (shown != null) {
          previous.add(shown);
        }
        delete(key);
      }
      count += portion.keys.size();
      more = portion.more;
      left = more ? new KeyRange(portion.keys.getLast().next(), left.end()) : left;
    }
    return new Outcome.Deleted(revision(), count, omitsResponse ? List.of() : previous);
  }

  private void delete(Bytes key) {
    maybeCommitPart();
    workspace.delete(key, main, sub);
    sub++;
  }

  /// The next keys to delete.
  private final class Portion {
    final List<Bytes> keys = new ArrayList<>();
    boolean more;
    private long bytes;

    boolean maybeAdd(Bytes key) {
      more = workspace.bounds().isPortion(keys.size(), bytes);
      bytes += key.length();
      return !more && keys.add(key);
    }

    boolean maybeAddAttached(Bytes key, KvStore.Cursor attachment) {
      byte[] head = attachment.value();
      if (head.length > 0) {
        workspace.keep(key, Rows.live(head));
      }
      return maybeAdd(key);
    }
  }

  private Portion portion(KeyRange range) {
    var portion = new Portion();
    if (range.isSingle()) {
      if (workspace.head(range.start()) != null) {
        portion.keys.add(range.start());
      }
      return portion;
    }
    var found = new ArrayList<StoredVersion>();
    try (KeyWalk walk = workspace.walk(range)) {
      while (walk.next() && portion.maybeAdd(walk.key())) {
        found.add(walk.head());
      }
    }
    for (int i = 0; i < found.size(); i++) {
      workspace.keep(portion.keys.get(i), found.get(i));
    }
    return portion;
  }

  Outcome txn(Command.Txn txn) {
    TxnPath path = TxnPath.of(txn, workspace);
    var readable = new ReadableRevisions(before.compactRevision(), before.revision());
    Outcome.Failure rejection = path.rejection(readable, this::rejectionInTxn);
    return rejection != null ? rejection : run(path).atRevision(revision());
  }

  /// Runs the rest of a partly written transaction, taking the same branches.
  void resume(Command.Txn txn) {
    run(TxnPath.of(txn, workspace.past(before.revision(), main)));
  }

  private Outcome.TxnDone run(TxnPath path) {
    List<Outcome.OperationSuccess> responses = new ArrayList<>();
    Iterator<TxnPath> nested = path.nested().iterator();
    for (Operation next : path.branch()) {
      Outcome.OperationSuccess response =
          next instanceof Command.Txn ? run(nested.next()) : maybeRun(next);
      if (response != null) {
        responses.add(response);
      }
    }
    return new Outcome.TxnDone(0, path.succeeded(), responses);
  }

  /// Returns null if the operation ran before a restart, or if its response does not fit in memory.
  private Outcome.@Nullable OperationSuccess maybeRun(Operation next) {
    Outcome.OperationSuccess response =
        operation < firstOperation
            ? null
            : switch (next) {
              case RangeQuery range -> maybeRange(range);
              case Command.Put put -> put(put);
              case Command.DeleteRange delete -> delete(delete);
              case Command.Txn _ -> throw Invariant.unreachable("a transaction is run in parts");
            };
    operation++;
    return response;
  }

  private Outcome.@Nullable Ranged maybeRange(RangeQuery query) {
    Keyspace keys = query.revision() <= 0 ? workspace : workspace.past(query.revision(), main);
    RangeResult result =
        omitsResponse ? null : RangeRead.answer(keys, query, query.revision(), null, room);
    omitsResponse |= result == null;
    return result == null ? null : new Outcome.Ranged(revision(), result);
  }

  /// Whether the transaction reads at an explicit revision. Earlier changes must then be written to
  /// the store first.
  static boolean readsPast(Command.Txn txn) {
    return readsPast(txn.success()) || readsPast(txn.failure());
  }

  private static boolean readsPast(List<Operation> operations) {
    for (Operation operation : operations) {
      boolean past =
          switch (operation) {
            case RangeQuery range -> range.revision() > 0;
            case Command.Put _, Command.DeleteRange _ -> false;
            case Command.Txn nested -> readsPast(nested);
          };
      if (past) {
        return true;
      }
    }
    return false;
  }

  /// Deletes the keys attached to a revoked lease, and returns their number.
  long deleteAttached(long lease) {
    long count = 0;
    for (Bytes from = Bytes.EMPTY; from != null; ) {
      var portion = new Portion();
      MetaRows.allAttached(workspace.stored(), lease, from, portion::maybeAddAttached);
      workspace.prepareDeletion(portion.keys, false);
      for (Bytes key : portion.keys) {
        StoredVersion stored = workspace.head(key);
        Invariant.check(stored != null && stored.lease() == lease, "an attached key exists", key);
        delete(key);
      }
      count += portion.keys.size();
      from = portion.more ? portion.keys.getLast().next() : null;
    }
    return count;
  }
}
