package io.kvorum.bench.compare;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.StreamObserver;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.cluster.CloudDisk;
import io.kvorum.bench.cluster.MemoryGroup;
import io.kvorum.bench.load.BenchWorkload;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.LoadResult;
import io.kvorum.node.proto.etcd.CompactionRequest;
import io.kvorum.node.proto.etcd.Compare;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RequestOp;
import io.kvorum.node.proto.etcd.TxnRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;

/// One member with many objects of 4 kB, which do not compress and arrive in no order.
final class LargeCases {
  private static final int VALUE_BYTES = 4_000;
  private static final ByteString PREFIX = ByteString.copyFromUtf8("/registry/pods/");
  private static final ByteString END = ByteString.copyFromUtf8("/registry/pods0");
  private static final long SCATTER = 0x9E3779B97F4A7C15L;
  private static final long LARGE_MEMORY_BYTES = 2L << 30;
  private static final int DATA_PER_MEMORY = 5;
  private static final int LISTED_OBJECTS = 100_000;
  private static final int PAGE_OBJECTS = 500;
  private static final int UPDATING_CLIENTS = 100;

  /// Objects in flight while the store is filled.
  private static final int LOADING_OBJECTS = 400;

  private final Random random = new Random(1);
  private final byte[] noise = new byte[4 << 20];
  private final ComparisonTurn turn;
  private final BenchCluster cluster;
  private final Connections connections;
  private final long objects;

  private LargeCases(
      ComparisonTurn turn, BenchCluster cluster, Connections connections, long objects) {
    this.turn = turn;
    this.cluster = cluster;
    this.connections = connections;
    this.objects = objects;
    random.nextBytes(noise);
  }

  /// The life of a large store. The member is sized for 2Gi, but nothing enforces that: etcd keeps
  /// thousands of such transactions in memory.
  static void life(ComparisonTurn turn) {
    List<String> prefix = BenchCluster.sizedFor(LARGE_MEMORY_BYTES);
    try (var cluster = new BenchCluster(turn.system(), 1, turn.directory(), _ -> prefix)) {
      try (var connections = cluster.connectToLeader(1)) {
        var store = new LargeCases(turn, cluster, connections, turn.options().largeObjects);
        store.measure("load in transactions of 100", () -> store.put(store.objects, 100, n -> n));
        store.measure("list up to 100,000", store::list);
        store.measure("rounds of changing 1% and compacting", store::changeAndCompact);
        store.measure("hash", store::hash);
      }
      cluster.member(0).kill();
      turn.add("large: restart after kill -9", Map.of(BenchMetric.SECONDS, cluster.restart(0)));
      turn.add("large: snapshot save", Map.of(BenchMetric.SECONDS, cluster.saveSnapshot()));
      cluster.member(0).kill();
      turn.add("large: restore", Map.of(BenchMetric.SECONDS, cluster.restoreSnapshot()));
      turn.add("large: new member caught up", Map.of(BenchMetric.SECONDS, cluster.addMember()));
    }
  }

  /// Updates of random objects on a [CloudDisk], with data of five times the memory limit.
  static void cloudDisk(ComparisonTurn turn) {
    long memory = (long) turn.options().diskMemoryMebibytes << 20;
    try (var disk = new CloudDisk(turn.directory());
        var group = new MemoryGroup(memory)) {
      var prefix = new ArrayList<>(group.commandPrefix());
      prefix.addAll(BenchCluster.sizedFor(memory));
      // Without it, etcd's garbage exceeds the limit.
      prefix.add("GOMEMLIMIT=" + memory / 4 * 3);
      try (var cluster = new BenchCluster(turn.system(), 1, disk.mountPoint(), _ -> prefix);
          var connections = cluster.connectToLeader(2)) {
        var store =
            new LargeCases(turn, cluster, connections, DATA_PER_MEMORY * memory / VALUE_BYTES);
        store.put(store.objects, 4, n -> n);
        cluster.member(0).awaitIdle(turn.options().duration());
        disk.limit();
        Duration duration = turn.options().duration();
        turn.measure(
            "cloud disk: first updates", cluster, () -> store.update(duration.multipliedBy(5)));
        turn.measure("cloud disk: updates", cluster, () -> store.update(duration.multipliedBy(15)));
      }
    }
  }

  private void measure(String name, Runnable step) {
    double cpu = cluster.cpuSeconds();
    long written = cluster.member(0).writtenBytes();
    long begun = System.nanoTime();
    step.run();
    double seconds = BenchCluster.secondsSince(begun);
    cluster.member(0).awaitIdle(turn.options().duration());
    turn.add(
        "large: " + name,
        Map.of(
            BenchMetric.SECONDS,
            seconds,
            BenchMetric.START_CPU,
            cluster.cpuSeconds() - cpu,
            BenchMetric.WRITTEN,
            (cluster.member(0).writtenBytes() - written) / 1e6,
            BenchMetric.DISK,
            cluster.diskBytes() / 1e6,
            BenchMetric.RESIDENT,
            cluster.residentMegabytes()));
  }

  /// Writes `count` objects, `batch` in each transaction.
  private void put(long count, int batch, LongUnaryOperator object) {
    var _ =
        run(
            LoadPlan.of(LOADING_OBJECTS / batch, Math.ceilDiv(count, batch)),
            number -> {
              var txn = TxnRequest.newBuilder();
              for (long i = number * batch; i < Math.min(count, (number + 1) * batch); i++) {
                txn.addSuccess(newValue(key(object.applyAsLong(i))));
              }
              return txn;
            });
  }

  private void list() {
    var request = RangeRequest.newBuilder().setKey(PREFIX).setRangeEnd(END).setLimit(PAGE_OBJECTS);
    for (int listed = 0; listed < Math.min(objects, LISTED_OBJECTS); ) {
      var page = KVGrpc.newBlockingStub(connections.channel(0)).range(request.build());
      listed += page.getKvsCount();
      request.setKey(page.getKvsList().getLast().getKey().concat(ByteString.copyFrom(new byte[1])));
    }
  }

  /// A round takes one object of every hundred, so no transaction has a key twice.
  private void changeAndCompact() {
    for (int round = 0; round < turn.options().compactions; round++) {
      put(Math.ceilDiv(objects, 100), 100, n -> 100 * n + random.nextInt(100));
      var request = CompactionRequest.newBuilder().setRevision(cluster.compact(0));
      var _ =
          KVGrpc.newBlockingStub(connections.channel(0)).compact(request.setPhysical(true).build());
      // Rounds must not share their background work: real ones are five minutes apart.
      cluster.member(0).awaitIdle(Duration.ZERO);
    }
  }

  private void hash() {
    var _ =
        MaintenanceGrpc.newBlockingStub(connections.channel(0))
            .hashKV(HashKVRequest.getDefaultInstance());
  }

  /// Guarded updates, as Kubernetes makes them. Their time ends when a watcher has all of them,
  /// with the previous values.
  private LoadResult update(Duration duration) {
    var watch = WatchCreateRequest.newBuilder().setKey(PREFIX).setRangeEnd(END).setPrevKv(true);
    var complete = new CompletableFuture<Boolean>();
    var stream =
        WatchGrpc.newStub(connections.channel(1))
            .watch(
                new Observer<>(
                    response -> {
                      if (response.getEventsList().stream()
                          .anyMatch(event -> event.getKv().getValue().isEmpty())) {
                        complete.complete(true);
                      }
                    },
                    complete::completeExceptionally));
    stream.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(watch.setStartRevision(cluster.compact(0) + 1))
            .build());
    long begun = System.nanoTime();
    LoadResult result =
        run(
            LoadPlan.during(UPDATING_CLIENTS, duration),
            _ -> {
              ByteString key = key(random.nextLong(objects));
              var exists =
                  Compare.newBuilder()
                      .setKey(key)
                      .setTarget(Compare.CompareTarget.MOD)
                      .setResult(Compare.CompareResult.GREATER)
                      .setModRevision(0);
              return TxnRequest.newBuilder().addCompare(exists).addSuccess(newValue(key));
            });
    var last = PutRequest.newBuilder().setKey(PREFIX).build();
    var _ = KVGrpc.newBlockingStub(connections.channel(0)).put(last);
    boolean _ = complete.orTimeout(10, TimeUnit.MINUTES).join();
    stream.onError(new IllegalStateException("the watch is over"));
    return new LoadResult(
        BenchCluster.secondsSince(begun), result.latencies(), result.kinds(), result.errors());
  }

  /// A fixed number of transactions must all succeed.
  private LoadResult run(LoadPlan plan, LongFunction<TxnRequest.Builder> transactions) {
    BenchWorkload work =
        (_, number, reply) ->
            KVGrpc.newStub(connections.channel(0))
                .txn(
                    transactions.apply(number).build(),
                    new Observer<>(_ -> reply.succeeded(0), e -> reply.failed(e.toString())));
    LoadResult result = new Load(connections.loop(), plan, work).run();
    if (plan.total() > 0 && result.failed() > 0) {
      cluster.member(0).checkAlive();
      throw new IllegalStateException("writes have failed: " + result.errors());
    }
    return result;
  }

  private static ByteString key(long object) {
    return PREFIX.concat(ByteString.copyFromUtf8(HexFormat.of().toHexDigits(object * SCATTER)));
  }

  private RequestOp newValue(ByteString key) {
    int offset = random.nextInt(noise.length - VALUE_BYTES);
    var value = UnsafeByteOperations.unsafeWrap(noise, offset, VALUE_BYTES);
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value))
        .build();
  }

  private record Observer<T>(Consumer<T> responses, Consumer<Throwable> failures)
      implements StreamObserver<T> {
    @Override
    public void onNext(T response) {
      responses.accept(response);
    }

    @Override
    public void onError(Throwable failure) {
      failures.accept(failure);
    }

    @Override
    public void onCompleted() {
      // The responses have said everything.
    }
  }
}
