package io.kvorum.suite.history;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.mvcc.KeyValue;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Pacing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/// Writers that share one stock client and put fresh keys, each key once. So a key at version 2 was
/// written twice by one call.
public final class FreshKeyWriters implements AutoCloseable {

  private static final int WRITERS = 32;
  private static final int KEYS_PER_PAGE = 10_000;
  private static final Duration BOUND = Duration.ofMinutes(2);

  /// What became of the puts.
  ///
  /// @param twice keys at a version above 1
  /// @param lost acknowledged keys that do not exist
  /// @param denied keys that exist though the error said that the put had no effect
  /// @param failures how many calls failed, by code and text
  public record Tally(
      int acknowledged, long twice, long lost, long denied, Map<String, Integer> failures) {

    /// Whether each call had the one effect that its caller was told of, or at most one.
    public boolean isSafe() {
      return twice == 0 && lost == 0 && denied == 0;
    }

    public int failed() {
      return failures.values().stream().mapToInt(Integer::intValue).sum();
    }

    @Override
    public String toString() {
      return "%d acknowledged, %d written twice, %d lost, %d rejected but written, %d failed %s"
          .formatted(acknowledged, twice, lost, denied, failed(), failures);
    }
  }

  private final StockClient client;
  private final String prefix;
  private final Duration pause;
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final Map<String, Status> failed = new ConcurrentHashMap<>();
  private final List<Thread> writers = new ArrayList<>();
  private final Queue<Long> latencyNanos = new ConcurrentLinkedQueue<>();
  private volatile boolean stopping;

  private FreshKeyWriters(StockClient client, String prefix, Duration pause) {
    this.client = client;
    this.prefix = prefix;
    this.pause = pause;
  }

  /// Starts the writers on keys below `prefix`, with a pause between the puts of each.
  public static FreshKeyWriters start(StockClient client, String prefix, Duration pause) {
    var load = new FreshKeyWriters(client, prefix, pause);
    for (int i = 0; i < WRITERS; i++) {
      String own = prefix + i + "/";
      load.writers.add(Thread.ofVirtual().start(() -> load.write(own)));
    }
    return load;
  }

  private void write(String own) {
    for (long serial = 0; !stopping; serial++) {
      String key = own + serial;
      long beganNanos = System.nanoTime();
      try {
        var _ = client.ask(RecordedOperation.Write.of(new RecordedOperation.Put(key, "v")));
        latencyNanos.add(System.nanoTime() - beganNanos);
        acknowledged.add(key);
      } catch (StatusRuntimeException e) {
        failed.put(key, e.getStatus());
      }
      Pacing.pause(pause);
    }
  }

  /// Waits until so many more puts are acknowledged.
  public void awaitWrites(int more) {
    int wanted = acknowledged.size() + more;
    Await.until(more + " more puts are acknowledged", BOUND, () -> acknowledged.size() >= wanted);
  }

  /// The 99th percentile of the acknowledged puts.
  public double p99Millis() {
    List<Long> sorted = latencyNanos.stream().sorted().toList();
    return sorted.get(sorted.size() * 99 / 100) / 1e6;
  }

  /// Ends the writers, and holds what they were told against what a member has.
  public Tally finish(String endpoint) throws InterruptedException {
    stopping = true;
    for (Thread writer : writers) {
      writer.join();
    }
    Map<String, Long> versions = versions(endpoint);
    var failures = new TreeMap<String, Integer>();
    for (Status status : failed.values()) {
      failures.merge(status.getCode() + ": " + status.getDescription(), 1, Integer::sum);
    }
    return new Tally(
        acknowledged.size(),
        versions.values().stream().filter(version -> version > 1).count(),
        acknowledged.stream().filter(key -> !versions.containsKey(key)).count(),
        failed.entrySet().stream()
            .filter(put -> History.claimsNoEffect(put.getValue()))
            .filter(put -> versions.containsKey(put.getKey()))
            .count(),
        failures);
  }

  private Map<String, Long> versions(String endpoint) {
    var versions = new HashMap<String, Long>();
    var request =
        RangeRequest.newBuilder()
            .setKey(StoreClient.bytes(prefix))
            .setRangeEnd(StoreClient.bytes(Span.below(prefix).to()))
            .setLimit(KEYS_PER_PAGE);
    try (var reader = new StoreClient(endpoint)) {
      RangeResponse page;
      do {
        page =
            KVGrpc.newBlockingStub(reader.channel())
                .withDeadlineAfter(BOUND.toSeconds(), TimeUnit.SECONDS)
                .range(request.build());
        for (KeyValue kv : page.getKvsList()) {
          String key = kv.getKey().toStringUtf8();
          versions.put(key, kv.getVersion());
          request.setKey(StoreClient.bytes(key + "\0"));
        }
      } while (page.getMore());
    }
    return versions;
  }

  @Override
  public void close() {
    stopping = true;
  }
}
