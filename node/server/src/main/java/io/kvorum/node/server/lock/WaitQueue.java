package io.kvorum.node.server.lock;

import com.google.protobuf.ByteString;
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
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.watch.LocalWatch;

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
  ByteString key(long lease) {
    String id = lease < 0 ? "-" + Long.toHexString(-lease) : Long.toHexString(lease);
    return prefix.concat(ByteString.copyFromUtf8(id));
  }

  /// Puts the key if it is not there.
  static TxnRequest.Builder entering(ByteString key, ByteString value, long lease) {
    return TxnRequest.newBuilder()
        .addCompare(createdAt(key, 0))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put(key, value, lease)))
        .addFailure(RequestOp.newBuilder().setRequestRange(keysOf(only(key))));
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

  static RangeRequest only(ByteString key) {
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

  /// Returns the create revision of the key that an [#entering] transaction put or found.
  static long created(TxnResponse entered) {
    return entered.getSucceeded()
        ? entered.getHeader().getRevision()
        : entered.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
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
  ///
  /// If the wait fails, it withdraws the key before the caller hears of it.
  ///
  /// @param lost the error if the key was deleted meanwhile
  ResponseHeader awaitTurn(ByteString key, long createRevision, ApiError lost)
      throws InterruptedException {
    try {
      awaitOlder(createRevision);
    } catch (InterruptedException | RuntimeException ended) {
      store.txn(withdrawing(key, createRevision));
      throw ended;
    }
    RangeResponse own = store.keys(only(key));
    if (own.getKvsCount() == 0 || own.getKvs(0).getCreateRevision() != createRevision) {
      throw lost.exception();
    }
    return own.getHeader();
  }

  /// Deletes a key unless it is the owner. The client may have repeated its call on another member,
  /// and hold the lock with the same key by the time that this is applied.
  private TxnRequest withdrawing(ByteString key, long createRevision) {
    Compare.Builder noneIsOlder =
        createdAt(prefix, createRevision - 1).toBuilder()
            .setRangeEnd(prefixEnd)
            .setResult(CompareResult.GREATER);
    return TxnRequest.newBuilder()
        .addCompare(noneIsOlder)
        .addFailure(RequestOp.newBuilder().setRequestTxn(leaving(key, createRevision)))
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
