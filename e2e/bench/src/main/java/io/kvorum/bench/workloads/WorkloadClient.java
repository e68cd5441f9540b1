package io.kvorum.bench.workloads;

import static io.kvorum.bench.workloads.Dimension.KEYS;
import static io.kvorum.bench.workloads.Dimension.LEASES;
import static io.kvorum.bench.workloads.Dimension.LIMIT;
import static io.kvorum.bench.workloads.Dimension.NEIGHBOUR;
import static io.kvorum.bench.workloads.Dimension.PREVIOUS;
import static io.kvorum.bench.workloads.Dimension.READS;
import static io.kvorum.bench.workloads.Dimension.ROUNDS;
import static io.kvorum.bench.workloads.Dimension.SERIALIZABLE;
import static io.kvorum.bench.workloads.Dimension.WATCHERS;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.DefragmentRequest;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseLeasesResponse;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.ObjIntConsumer;

/// Turns the steps of a workload into requests.
final class WorkloadClient {

  /// No lease expires during a workload.
  private static final long TTL_SECONDS = 3600;

  private final Workload workload;
  private final Dataset data;
  private final Calls calls;
  private final int keys;
  private long historyStart;
  private long pastRevision;
  private boolean leased;

  /// How often each key has changed since `historyStart`.
  private long changes;

  /// The events that the watchers get when each key changes once.
  private long watchedKeys;

  WorkloadClient(Workload workload, Calls calls) {
    this.workload = workload;
    this.calls = calls;
    data = new Dataset(workload);
    keys = workload.get(KEYS);
    // Its version must not depend on earlier workloads.
    calls.ask(KVGrpc.getDeleteRangeMethod(), deletion(Dataset.TAIL).build());
    historyStart = putTail();
  }

  private long putTail() {
    return calls
        .ask(KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(Dataset.TAIL).build())
        .getHeader()
        .getRevision();
  }

  /// Returns when all answers and events of the step have come.
  void run(Step step) {
    switch (step) {
      case PUT -> {
        change(1, this::put);
        pastRevision = putTail();
      }
      case OVERWRITE -> change(workload.get(ROUNDS), this::put);
      case UPDATE -> change(workload.get(ROUNDS), this::update);
      case DELETE ->
          change(
              1, (txn, i) -> txn.addSuccessBuilder().setRequestDeleteRange(deletion(data.key(i))));
      case DELETE_PREFIX -> {
        expectChange();
        DeleteRangeRequest request = deletion(Dataset.START).setRangeEnd(Dataset.TAIL).build();
        calls.repeat(
            1, i -> calls.call(i, KVGrpc.getDeleteRangeMethod(), request).thenApply(Digests::of));
      }
      case COMPACT -> compact();
      case DEFRAGMENT ->
          calls.ask(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
      case GRANT -> grant();
      case REVOKE -> revoke();
      case CLEAN -> {
        revoke();
        calls.ask(
            KVGrpc.getDeleteRangeMethod(),
            deletion(Dataset.ZERO).setRangeEnd(Dataset.ZERO).setPrevKv(false).build());
        compact();
        run(Step.DEFRAGMENT);
      }
      case GET -> get(ByteString.EMPTY, 0);
      case GET_MISSING -> get(Dataset.ZERO, 0);
      case GET_PAST -> get(ByteString.EMPTY, pastRevision);
      case FIRST -> list(all().setLimit(1), Digests::of);
      case LAST ->
          list(all().setLimit(1).setSortOrder(RangeRequest.SortOrder.DESCEND), Digests::of);
      case OLDEST -> list(sorted(RangeRequest.SortTarget.CREATE).setLimit(1), Digests::of);
      case COUNT -> list(all().setCountOnly(true), Digests::of);
      case LIST -> list(all(), Digests::of);
      case LIST_KEYS -> list(all().setKeysOnly(true), Digests::of);
      case LIST_PAST -> list(all().setRevision(pastRevision), Digests::of);
      case LIST_BY_VALUE -> list(sorted(RangeRequest.SortTarget.VALUE), Digests::ofValues);
      case LIST_CHANGED -> list(all().setMinModRevision(pastRevision), Digests::of);
      case PAGES ->
          calls.repeat(workload.get(READS), i -> pages(i, all().setLimit(workload.get(LIMIT)), 0));
      case TIME_TO_LIVE -> calls.repeat(workload.get(READS), this::timeToLive);
      case RENEW -> renew();
      case WATCH, REPLAY ->
          watch(
              step == Step.REPLAY,
              keys,
              _ -> WatchCreateRequest.newBuilder().setKey(Dataset.START).setRangeEnd(Dataset.TAIL));
      case WATCH_KEYS, REPLAY_KEYS ->
          watch(
              step == Step.REPLAY_KEYS,
              1,
              i -> WatchCreateRequest.newBuilder().setKey(data.key(i % keys)));
      case LINK -> calls.useSlowLink();
    }
  }

  /// A round ends before the next begins, so each key has the same versions on every system.
  private void change(int rounds, ObjIntConsumer<TxnRequest.Builder> operation) {
    for (int round = 0; round < rounds; round++) {
      expectChange();
      inBatches(keys, operation);
    }
  }

  private void expectChange() {
    changes++;
    calls.expect(watchedKeys);
  }

  private void inBatches(int count, ObjIntConsumer<TxnRequest.Builder> operation) {
    int batch = workload.batch();
    calls.repeat(
        Math.ceilDiv(count, batch),
        sequence -> {
          var txn = TxnRequest.newBuilder();
          for (int i = sequence * batch; i < Math.min(count, (sequence + 1) * batch); i++) {
            operation.accept(txn, i);
          }
          return send(sequence, txn.build());
        });
  }

  /// Sends a single operation without its transaction.
  private CompletableFuture<Long> send(int sequence, TxnRequest txn) {
    RequestOp first = txn.getSuccess(0);
    if (txn.getSuccessCount() > 1) {
      return calls.call(sequence, KVGrpc.getTxnMethod(), txn).thenApply(Digests::of);
    } else if (first.hasRequestPut()) {
      return calls
          .call(sequence, KVGrpc.getPutMethod(), first.getRequestPut())
          .thenApply(Digests::of);
    } else if (first.hasRequestRange()) {
      return calls
          .call(sequence, KVGrpc.getRangeMethod(), first.getRequestRange())
          .thenApply(Digests::of);
    }
    return calls
        .call(sequence, KVGrpc.getDeleteRangeMethod(), first.getRequestDeleteRange())
        .thenApply(Digests::of);
  }

  private void put(TxnRequest.Builder txn, int index) {
    txn.addSuccessBuilder()
        .getRequestPutBuilder()
        .setKey(data.key(index))
        .setValue(data.value(index, changes))
        .setLease(leased ? lease(index) : 0)
        .setPrevKv(workload.has(PREVIOUS));
    if (workload.has(NEIGHBOUR)) {
      txn.addSuccessBuilder().setRequestPut(data.neighbour(index, changes));
    }
  }

  private void update(TxnRequest.Builder txn, int index) {
    txn.addCompareBuilder()
        .setKey(data.key(index))
        .setResult(Compare.CompareResult.GREATER)
        .setVersion(0);
    put(txn, index);
    txn.addSuccessBuilder().setRequestRange(range(data.key(index)));
  }

  private DeleteRangeRequest.Builder deletion(ByteString key) {
    return DeleteRangeRequest.newBuilder().setKey(key).setPrevKv(workload.has(PREVIOUS));
  }

  private void compact() {
    historyStart = putTail();
    changes = 0;
    calls.ask(
        KVGrpc.getCompactMethod(),
        CompactionRequest.newBuilder().setRevision(historyStart).setPhysical(true).build());
  }

  private RangeRequest.Builder range(ByteString key) {
    return RangeRequest.newBuilder().setKey(key).setSerializable(workload.has(SERIALIZABLE));
  }

  private RangeRequest.Builder all() {
    return range(Dataset.START).setRangeEnd(Dataset.END);
  }

  private RangeRequest.Builder sorted(RangeRequest.SortTarget target) {
    return all().setSortTarget(target).setSortOrder(RangeRequest.SortOrder.ASCEND);
  }

  private void get(ByteString suffix, long revision) {
    inBatches(
        workload.get(READS) * workload.batch(),
        (txn, i) ->
            txn.addSuccessBuilder()
                .setRequestRange(range(data.anyKey(i).concat(suffix)).setRevision(revision)));
  }

  private void list(RangeRequest.Builder range, Function<RangeResponse, Long> digest) {
    RangeRequest request = range.build();
    calls.repeat(
        workload.get(READS),
        i -> calls.call(i, KVGrpc.getRangeMethod(), request).thenApply(digest));
  }

  private CompletableFuture<Long> pages(int sequence, RangeRequest.Builder range, long digest) {
    return calls
        .call(sequence, KVGrpc.getRangeMethod(), range.build())
        .thenCompose(page -> {
          long hash = Digests.chain(digest, page.getKvsList());
          if (!page.getMore()) {
            return CompletableFuture.completedFuture(hash);
          }
          range.setKey(page.getKvsList().getLast().getKey().concat(Dataset.ZERO));
          return pages(sequence, range.setRevision(page.getHeader().getRevision()), hash);
        });
  }

  private long lease(int index) {
    return 1L + index % workload.get(LEASES);
  }

  private void grant() {
    leased = true;
    calls.repeat(
        workload.get(LEASES),
        i -> {
          var request = LeaseGrantRequest.newBuilder().setID(lease(i)).setTTL(TTL_SECONDS).build();
          return calls
              .call(i, LeaseGrpc.getLeaseGrantMethod(), request)
              .thenApply(LeaseGrantResponse::getTTL);
        });
  }

  private void revoke() {
    leased = false;
    LeaseLeasesResponse all =
        calls.ask(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
    expectChange();
    calls.repeat(
        all.getLeasesCount(),
        i -> {
          var request = LeaseRevokeRequest.newBuilder().setID(all.getLeases(i).getID()).build();
          return calls
              .call(i, LeaseGrpc.getLeaseRevokeMethod(), request)
              .thenApply(_ -> request.getID());
        });
  }

  private CompletableFuture<Long> timeToLive(int sequence) {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(lease(sequence)).setKeys(true).build();
    return calls
        .call(sequence, LeaseGrpc.getLeaseTimeToLiveMethod(), request)
        .thenApply(answer -> answer.getKeysList().stream().mapToLong(Digests::of).sum());
  }

  private void renew() {
    var streams =
        calls.streams(
            LeaseGrpc.getLeaseKeepAliveMethod(),
            answer -> calls.answered(1, answer.getID() * answer.getTTL()));
    for (int round = 0; round < workload.get(ROUNDS); round++) {
      for (int i = 0; i < workload.get(LEASES); i++) {
        streams
            .get(i % streams.size())
            .onNext(LeaseKeepAliveRequest.newBuilder().setID(lease(i)).build());
      }
      calls.await(workload.get(LEASES));
    }
  }

  private void watch(
      boolean fromHistory, long keysOfEach, IntFunction<WatchCreateRequest.Builder> target) {
    int watchers = workload.get(WATCHERS);
    var streams = calls.streams(WatchGrpc.getWatchMethod(), this::receive);
    for (int i = 0; i < watchers; i++) {
      var create =
          target
              .apply(i)
              .setPrevKv(workload.has(PREVIOUS))
              .setStartRevision(fromHistory ? historyStart : 0);
      streams
          .get(i % streams.size())
          .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
    watchedKeys += watchers * keysOfEach;
    calls.await(watchers + (fromHistory ? watchers * keysOfEach * changes : 0));
  }

  private void receive(WatchResponse response) {
    if (response.getCanceled()) {
      calls.fail(new IllegalStateException("a watch was cancelled: " + response.getCancelReason()));
    }
    calls.answered(
        response.getEventsCount() + (response.getCreated() ? 1 : 0),
        response.getEventsList().stream().mapToLong(Digests::of).sum());
  }
}
