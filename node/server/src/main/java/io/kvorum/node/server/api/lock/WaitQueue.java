package io.kvorum.node.server.api.lock;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.Compare.CompareResult;
import io.kvorum.node.proto.etcd.Compare.CompareTarget;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeRequest.SortOrder;
import io.kvorum.node.proto.etcd.RangeRequest.SortTarget;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.TxnResponse;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.node.server.api.watch.LocalWatch;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.Optional;

/// The queue for one lock or election. Each waiter has a key under `<name>/`, named after its
/// lease. The oldest key is the owner.
final class WaitQueue {
  /// The byte after `/`, which ends the prefix range.
  private static final char AFTER_SLASH = '/' + 1;

  private final LocalKvClient store;
  private final ByteString prefix;
  private final ByteString prefixEnd;

  WaitQueue(LocalKvClient store, ByteString name) {
    this.store = store;
    this.prefix = name.concat(ByteString.copyFromUtf8("/"));
    this.prefixEnd = name.concat(ByteString.copyFromUtf8(String.valueOf(AFTER_SLASH)));
  }

  ByteString prefix() {
    return prefix;
  }

  ByteString prefixEnd() {
    return prefixEnd;
  }

  /// Returns the key for a lease: its id in signed hexadecimal, as Go formats it.
  private ByteString key(long lease) {
    String id = lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
    return prefix.concat(ByteString.copyFromUtf8(id));
  }

  /// The owner's key, with the headers of its write and of the read that found it the oldest.
  record Ownership(
      ByteString key, long createRevision, ResponseHeader entered, ResponseHeader won) {}

  /// Writes the key, and returns when it is the oldest. A key that exists keeps its place. The new
  /// mod revision keeps earlier calls with the same lease from withdrawing it.
  ///
  /// If the call fails or is cancelled, it withdraws the key before the caller hears of it.
  ///
  /// @param value empty to keep the value that the key has
  /// @param lost the error if the key was deleted meanwhile
  Ownership acquire(long lease, Optional<ByteString> value, ApiError lost)
      throws InterruptedException {
    ByteString key = key(lease);
    TxnResponse entered = store.txn(entering(lease, value, 0));
    while (!entered.getSucceeded()) {
      // The write may have been late. An abandoned call must not change its successor's key.
      requireCaller();
      RangeResponse found = entered.getResponses(0).getResponseRange();
      long created = found.getKvsCount() == 0 ? 0 : found.getKvs(0).getCreateRevision();
      entered = store.txn(entering(lease, value, created));
    }
    KeyValue own = entered.getResponses(1).getResponseRange().getKvs(0);
    boolean isAlone = entered.getResponses(2).getResponseRange().getCount() == 1;
    try {
      ResponseHeader won = isAlone ? entered.getHeader() : awaitOwnership(own, lost);
      requireCaller();
      return new Ownership(key, own.getCreateRevision(), entered.getHeader(), won);
    } catch (InterruptedException | RuntimeException ended) {
      store.cleanUp(withdrawing(own));
      throw ended;
    }
  }

  private static void requireCaller() throws InterruptedException {
    if (Context.current().isCancelled()) {
      throw new InterruptedException();
    }
  }

  /// Writes the key if it has this create revision, which is 0 if it does not exist.
  ///
  /// It only counts the other keys, because a long one may not fit into the response.
  private TxnRequest entering(long lease, Optional<ByteString> value, long createRevision) {
    ByteString key = key(lease);
    var write =
        put(key, value.orElse(ByteString.EMPTY), lease).toBuilder()
            .setIgnoreValue(value.isEmpty() && createRevision != 0);
    var read = RequestOp.newBuilder().setRequestRange(keysOf(only(key)));
    return TxnRequest.newBuilder()
        .addCompare(createdAt(key, createRevision))
        .addSuccess(RequestOp.newBuilder().setRequestPut(write))
        .addSuccess(read)
        .addSuccess(RequestOp.newBuilder().setRequestRange(first().toBuilder().setCountOnly(true)))
        .addFailure(read)
        .build();
  }

  /// Whether a key is still the one that was created at a revision.
  static Compare createdAt(ByteString key, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(CompareTarget.CREATE)
        .setResult(CompareResult.EQUAL)
        .setCreateRevision(revision)
        .build();
  }

  static PutRequest put(ByteString key, ByteString value, long lease) {
    return PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).build();
  }

  private static RangeRequest only(ByteString key) {
    return RangeRequest.newBuilder().setKey(key).build();
  }

  static RangeRequest keysOf(RangeRequest range) {
    return range.toBuilder().setKeysOnly(true).build();
  }

  /// Deletes the key that was created at a revision.
  static TxnRequest leaving(ByteString key, long createRevision) {
    return TxnRequest.newBuilder()
        .addCompare(createdAt(key, createRevision))
        .addSuccess(
            RequestOp.newBuilder()
                .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)))
        .build();
  }

  /// The key that was created first.
  RangeRequest first() {
    return oneByCreation(SortOrder.ASCEND).build();
  }

  private RangeRequest.Builder oneByCreation(SortOrder order) {
    return RangeRequest.newBuilder()
        .setKey(prefix)
        .setRangeEnd(prefixEnd)
        .setSortTarget(SortTarget.CREATE)
        .setSortOrder(order)
        .setLimit(1);
  }

  /// Waits until all keys older than the given one are deleted. It watches only the direct
  /// predecessor, so a deletion wakes one waiter.
  private ResponseHeader awaitOwnership(KeyValue own, ApiError lost) throws InterruptedException {
    awaitOlder(own.getCreateRevision());
    RangeResponse now = store.keys(only(own.getKey()));
    if (now.getKvsCount() == 0 || now.getKvs(0).getCreateRevision() != own.getCreateRevision()) {
      throw lost.exception();
    }
    return now.getHeader();
  }

  /// Deletes a key unless its client may hold the lock through another call. A later call has
  /// written the key again. An earlier one has created it, and has won if no key is older.
  private TxnRequest withdrawing(KeyValue own) {
    Compare.Builder isUnchanged =
        Compare.newBuilder()
            .setKey(own.getKey())
            .setTarget(CompareTarget.MOD)
            .setModRevision(own.getModRevision());
    TxnRequest deletion =
        leaving(own.getKey(), own.getCreateRevision()).toBuilder().addCompare(isUnchanged).build();
    if (own.getCreateRevision() == own.getModRevision()) {
      return deletion;
    }
    Compare.Builder noneIsOlder =
        createdAt(prefix, own.getCreateRevision() - 1).toBuilder()
            .setRangeEnd(prefixEnd)
            .setResult(CompareResult.GREATER);
    return TxnRequest.newBuilder()
        .addCompare(noneIsOlder)
        .addFailure(RequestOp.newBuilder().setRequestTxn(deletion))
        .build();
  }

  private void awaitOlder(long createRevision) throws InterruptedException {
    RangeRequest before =
        oneByCreation(SortOrder.DESCEND).setMaxCreateRevision(createRevision - 1).build();
    for (RangeResponse found = store.keys(before);
        found.getKvsCount() > 0;
        found = store.keys(before)) {
      awaitEnd(found.getKvs(0), found.getHeader().getRevision());
    }
  }

  /// Waits until a key seen at a revision is deleted, or the watch is cancelled.
  private void awaitEnd(KeyValue seen, long revision) throws InterruptedException {
    try (LocalWatch watch =
        store.watch(seen.getKey(), ByteString.EMPTY, revision + 1, /* noPuts= */ true)) {
      boolean ended;
      do {
        ended = watch.take(WaitQueue::ends);
      } while (!ended);
    }
  }

  private static boolean ends(WatchResponse response) {
    return response.getCanceled()
        || response.getEventsList().stream()
            .anyMatch(event -> event.getType() == Event.EventType.DELETE);
  }
}
