package io.kvorum.bench.load;

import com.google.protobuf.ByteString;
import io.kvorum.bench.results.LoadResult;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchGrpc;
import io.kvorum.node.proto.etcd.WatchRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// Watches keys and writes them. Each value begins with the time at which its put was sent.
public final class WatchLoad {
  /// Missing answers count as lost after this long without any.
  private static final long STALL_SECONDS = 60;

  private final LoadKeys keys;
  private final int watchers;
  private final LatencyHistogram latencies = new LatencyHistogram();
  private final Map<String, Long> errors = new TreeMap<>();

  /// The revision of each watcher's newest event, by its ID.
  private final Map<Long, Long> newest = new HashMap<>();

  /// The confirmations and events that have yet to come.
  private long due;

  /// Returns when the server has confirmed all watchers. They are spread evenly over keys and
  /// streams, and end with their connections.
  public WatchLoad(Connections watching, int watchers, int streams, LoadKeys keys) {
    this.keys = keys;
    this.watchers = watchers;
    expect(watchers);
    for (int stream = 0; stream < Math.min(streams, watchers); stream++) {
      var requests =
          WatchGrpc.newStub(watching.channel(stream))
              .watch(new Receiver<>(this::receive, failure -> fail(FutureCall.describe(failure))));
      for (int watcher = stream; watcher < watchers; watcher += streams) {
        var create = WatchCreateRequest.newBuilder().setKey(keys.key(watcher % keys.space()));
        requests.onNext(
            WatchRequest.newBuilder().setCreateRequest(create.setWatchId(watcher + 1)).build());
      }
    }
    awaitAll(System.nanoTime(), Map.of()).checked();
  }

  /// Runs the puts, and returns the result of their events.
  public LoadResult run(Connections putting, LoadPlan plan, int valueBytes) {
    ByteString rest = LoadKeys.value(valueBytes - Long.BYTES);
    long begun = System.nanoTime();
    Load.Requests puts =
        (channel, sequence) -> {
          long key = keys.choose(sequence);
          var time =
              ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, System.nanoTime()));
          return keys.put(channel, key, time.concat(rest))
              .thenRun(() -> expect(Math.ceilDiv(watchers - key, keys.space())));
        };
    return awaitAll(begun, Load.run(putting, plan, puts).errors());
  }

  private synchronized void expect(long answers) {
    due += answers;
  }

  private synchronized void receive(WatchResponse response) {
    if (response.getCanceled()) {
      fail("the server cancelled a watch: " + response.getCancelReason());
    }
    for (Event event : response.getEventsList()) {
      if (event.getKv().getModRevision() <= newest.getOrDefault(response.getWatchId(), 0L)) {
        fail("duplicate or out-of-order event");
      }
      newest.put(response.getWatchId(), event.getKv().getModRevision());
      latencies.record(
          System.nanoTime() - event.getKv().getValue().asReadOnlyByteBuffer().getLong());
    }
    due -= response.getCreated() ? 1 : response.getEventsCount();
    if (due <= 0) {
      notifyAll();
    }
  }

  private synchronized void fail(String error) {
    errors.merge(error, 1L, Long::sum);
    notifyAll();
  }

  private synchronized LoadResult awaitAll(long begunNanos, Map<String, Long> failedPuts) {
    try {
      for (long before = 0; due > 0 && due != before && errors.isEmpty(); ) {
        before = due;
        TimeUnit.SECONDS.timedWait(this, STALL_SECONDS);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    if (due > 0) {
      errors.put("missing event or confirmation", due);
    }
    errors.putAll(failedPuts);
    return latencies.result(begunNanos, errors);
  }
}
