package io.kvorum.bench.compare;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.Load;
import io.kvorum.bench.load.LoadKeys;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.bench.load.RawCalls;
import io.kvorum.bench.load.RequestTemplate;
import io.kvorum.node.proto.etcd.DeleteRangeRequest;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.PutRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Measures the reads that a layout of the history can make slow. The keys are loaded, and then as
/// many are overwritten at random.
final class PastReads {
  private static final int CLIENTS = 1_000;
  private static final int REPEATS = 5;
  private static final int PARTS = 10;
  private static final int WATCH_SECONDS = 15;

  private PastReads() {}

  static void measure(ComparisonTurn turn) {
    int count = turn.options().loadedKeys;
    var keys = new LoadKeys(ComparisonOptions.KEY_BYTES, count, false);
    try (BenchCluster cluster = turn.start();
        Connections open = RequestCases.connect(cluster, CLIENTS)) {
      var _ = RequestCases.fill(open, CLIENTS, count, turn.options());
      long past = cluster.compact(0);
      var puts = RequestTemplate.put(keys, turn.options().valueSize);
      Load.unary(open, LoadPlan.of(CLIENTS, count), puts).run();
      cluster.awaitRest();

      Channel channel = open.channel(0);
      var all = RangeRequest.newBuilder().setKey(key(keys, 0));
      read(turn, channel, "one key before all changes", all.clone().setRevision(past));
      var tenth = all.clone().setRangeEnd(key(keys, count / PARTS));
      read(turn, channel, "a tenth of the keys before all changes", tenth.setRevision(past));
      // One deletion of all would outlast etcd's timeout.
      for (int part = 1; part <= PARTS; part++) {
        all.setRangeEnd(key(keys, (count - 1L) * part / PARTS));
        var deletion =
            DeleteRangeRequest.newBuilder()
                .setKey(key(keys, (count - 1L) * (part - 1) / PARTS))
                .setRangeEnd(all.getRangeEnd());
        var _ = KVGrpc.newBlockingStub(channel).deleteRange(deletion.build());
      }
      var _ =
          KVGrpc.newBlockingStub(channel)
              .put(PutRequest.newBuilder().setKey(key(keys, count / 2)).build());
      read(turn, channel, "a range over all, just deleted", all);
      turn.add(
          RestartCases.named(turn, "a watcher behind all changes"),
          Map.of(BenchMetric.RATE, eventsPerSecond(channel, past, count)));
    }
  }

  private static ByteString key(LoadKeys keys, long number) {
    byte[] key = new byte[keys.size()];
    keys.write(number, key, 0);
    return ByteString.copyFrom(key);
  }

  /// Adds the median and the longest time of a few equal reads.
  private static void read(
      ComparisonTurn turn, Channel channel, String name, RangeRequest.Builder request) {
    var seconds =
        Stream.generate(
                () -> {
                  long begun = System.nanoTime();
                  var _ =
                      ClientCalls.blockingUnaryCall(
                          channel,
                          RawCalls.unary(KVGrpc.getRangeMethod()),
                          CallOptions.DEFAULT.withDeadlineAfter(Duration.ofMinutes(1)),
                          request.build().toByteArray());
                  return BenchCluster.secondsSince(begun);
                })
            .limit(REPEATS)
            .sorted()
            .toList();
    turn.add(
        RestartCases.named(turn, name),
        Map.of(
            BenchMetric.SECONDS,
            ComparisonTurn.median(seconds),
            BenchMetric.LONGEST,
            seconds.getLast()));
  }

  /// Watches all keys from a revision on, until it has so many events or the time is up.
  private static double eventsPerSecond(Channel channel, long after, long wanted) {
    var events = new AtomicLong();
    var end = new CompletableFuture<Boolean>();
    long begun = System.nanoTime();
    StreamObserver<WatchRequest> requests =
        WatchGrpc.newStub(channel)
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    if (events.addAndGet(response.getEventsCount()) >= wanted) {
                      end.complete(true);
                    }
                  }

                  @Override
                  public void onError(Throwable failure) {
                    end.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    ByteString zero = ByteString.copyFrom(new byte[1]);
    var create = WatchCreateRequest.newBuilder().setKey(zero).setRangeEnd(zero);
    requests.onNext(
        WatchRequest.newBuilder().setCreateRequest(create.setStartRevision(after + 1)).build());
    var _ = end.completeOnTimeout(false, WATCH_SECONDS, TimeUnit.SECONDS).join();
    double rate = events.get() / BenchCluster.secondsSince(begun);
    requests.onError(new IllegalStateException("the measurement has ended"));
    return rate;
  }
}
