package io.kvorum.node.client.keys;

import io.kvorum.node.client.ErrorType;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Undoes differences, in transactions that require each key to be as the diff has read it.
///
/// A rejected transaction is split in halves until the rejection belongs to one key. So one changed
/// key or ended lease does not hold up the others, and neither do a server's lower limits.
public final class Revert {
  /// etcd's default for `--max-txn-ops`.
  private static final int MAX_KEYS = 128;

  private static final int MAX_BYTES = 1 << 20;
  private static final Set<ErrorType> TOO_LARGE =
      Set.of(ErrorType.REQUEST_TOO_LARGE, ErrorType.MESSAGE_TOO_LARGE, ErrorType.OVER_LIMIT);

  /// What has been done with a key that differs.
  public enum Disposition {
    SHOWN,
    REVERTED,
    KEPT,
    CHANGED_AGAIN,
    LEASE_ENDED,
    TOO_LARGE
  }

  /// Learns what has become of each key.
  public interface Report {
    void add(KeyDifference difference, Disposition disposition) throws IOException;
  }

  private final RemoteStore store;
  private final boolean deleteAdded;
  private final Report report;
  private final List<KeyDifference> waiting = new ArrayList<>();
  private long waitingBytes;

  public Revert(RemoteStore store, boolean deleteAdded, Report report) {
    this.store = store;
    this.deleteAdded = deleteAdded;
    this.report = report;
  }

  public void add(KeyDifference difference) throws ClientFailure, IOException {
    long bytes = difference.bytes();
    if (waiting.size() == MAX_KEYS || waitingBytes + bytes > MAX_BYTES) {
      flush();
    }
    waiting.add(difference);
    waitingBytes += bytes;
  }

  public void flush() throws ClientFailure, IOException {
    undo(waiting);
    waiting.clear();
    waitingBytes = 0;
  }

  private void undo(List<KeyDifference> differences) throws ClientFailure, IOException {
    List<KeyDifference> wanted = differences.stream().filter(this::isWanted).toList();
    Optional<Disposition> disposition =
        wanted.isEmpty() ? Optional.of(Disposition.KEPT) : commit(wanted);
    if (disposition.isEmpty()) {
      undo(differences.subList(0, differences.size() / 2));
      undo(differences.subList(differences.size() / 2, differences.size()));
      return;
    }
    for (KeyDifference difference : differences) {
      report.add(difference, isWanted(difference) ? disposition.get() : Disposition.KEPT);
    }
  }

  private boolean isWanted(KeyDifference difference) {
    return deleteAdded || difference.before() != null;
  }

  /// Returns the fate of all these keys, or empty if they must be tried apart.
  private Optional<Disposition> commit(List<KeyDifference> differences)
      throws ClientFailure, IOException {
    boolean isSingle = differences.size() == 1;
    try {
      TxnResponse response = store.commit(transaction(differences));
      if (response.getSucceeded()) {
        return Optional.of(Disposition.REVERTED);
      }
      return isSingle ? Optional.of(rejected(differences.getFirst(), response)) : Optional.empty();
    } catch (ClientFailure failure) {
      boolean lacksLease = failure.type() == ErrorType.LEASE_NOT_FOUND;
      if (!lacksLease && !TOO_LARGE.contains(failure.type())) {
        throw failure;
      }
      return isSingle
          ? Optional.of(lacksLease ? Disposition.LEASE_ENDED : Disposition.TOO_LARGE)
          : Optional.empty();
    }
  }

  /// The key may be back already: after an earlier run, or a retry whose first answer was lost.
  private static Disposition rejected(KeyDifference difference, TxnResponse response) {
    RangeResponse now = response.getResponses(0).getResponseRange();
    return difference.wasBefore(now.getKvsCount() == 0 ? null : now.getKvs(0))
        ? Disposition.REVERTED
        : Disposition.CHANGED_AGAIN;
  }

  private static TxnRequest transaction(List<KeyDifference> differences) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (KeyDifference difference : differences) {
      KeyValue before = difference.before();
      KeyValue after = difference.after();
      txn.addCompare(
          TxnBatch.unchanged(difference.key(), after == null ? 0 : after.getModRevision()));
      txn.addSuccess(before == null ? TxnBatch.delete(difference.key()) : TxnBatch.put(before));
    }
    if (differences.size() == 1) {
      txn.addFailure(
          RequestOp.newBuilder()
              .setRequestRange(RangeRequest.newBuilder().setKey(differences.getFirst().key())));
    }
    return txn.build();
  }
}
