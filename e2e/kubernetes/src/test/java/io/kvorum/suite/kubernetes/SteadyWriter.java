package io.kvorum.suite.kubernetes;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/// Writes one new key after another, and remembers which were acknowledged and the longest pause.
final class SteadyWriter implements AutoCloseable {
  final List<String> acknowledged = new CopyOnWriteArrayList<>();
  private final String prefix;
  private final UserClient client;
  private final Thread thread;
  private volatile boolean stopped;
  private volatile long longestPauseNanos;

  SteadyWriter(Map<String, String> secret, String address) throws IOException {
    this(secret, address, "/steady");
  }

  /// Writes the keys `PREFIX/0`, `PREFIX/1` and so on.
  SteadyWriter(Map<String, String> secret, String address, String prefix) throws IOException {
    this.prefix = prefix;
    client = new UserClient(secret, address);
    thread = Thread.ofPlatform().start(this::write);
  }

  private void write() {
    long last = System.nanoTime();
    for (int i = 0; !stopped; i++) {
      String answer = client.put(prefix + "/" + i, "v");
      if (answer.equals("OK")) {
        acknowledged.add(prefix + "/" + i);
        longestPauseNanos = Math.max(longestPauseNanos, System.nanoTime() - last);
        last = System.nanoTime();
      }
      Pacing.pause(Duration.ofMillis(20));
    }
  }

  /// Waits for a few more writes, and returns the longest pause since the last call.
  Duration awaitProgress() {
    int wanted = acknowledged.size() + 20;
    Kubernetes.await("writes succeed", BackupFixture.BOUND, () -> acknowledged.size() >= wanted);
    var pause = Duration.ofNanos(longestPauseNanos);
    longestPauseNanos = 0;
    return pause;
  }

  /// The keys that the store has now.
  List<String> stored() {
    return stored(client);
  }

  /// The keys that another client finds now.
  List<String> stored(UserClient reader) {
    return List.of(
        reader
            .call(
                KVGrpc.getRangeMethod(),
                RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(prefix + "/"))
                    .setRangeEnd(ByteString.copyFromUtf8(prefix + "0"))
                    .build(),
                found ->
                    found.getKvsList().stream()
                        .map(pair -> pair.getKey().toStringUtf8())
                        .collect(Collectors.joining(" ")))
            .split(" ", -1));
  }

  @Override
  public void close() {
    stopped = true;
    client.close();
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
