package io.kvorum.suite.kubernetes;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.Uninterruptibles;
import io.kvorum.testkit.Pacing;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Overwrites a ring of keys with rising numbers, and reports each acknowledged write that is lost.
///
/// It reads each key before it overwrites it. So every write is checked one lap later, and the
/// store does not grow.
///
/// A large value follows each write, so that the log and the backups reach their full size early.
/// Nobody reads those: they would fill one member's block cache for an hour, which looks like a
/// leak.
final class CheckedWriter implements Closeable {
  private static final int KEYS = 300;
  private static final int RANDOM_BYTES = 24 << 10;
  private static final Duration BETWEEN_WRITES = Duration.ofMillis(200);

  private final UserClient client;
  private final Consumer<String> losses;
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final Future<?> loop;
  private final SplittableRandom random = new SplittableRandom(1);

  /// The number of acknowledged writes. Write `n` goes to key `n % KEYS`, and is repeated until it
  /// is acknowledged.
  private final AtomicLong acknowledged = new AtomicLong();

  private final AtomicLong longestPauseNanos = new AtomicLong();

  CheckedWriter(Map<String, String> secret, String address, Consumer<String> losses)
      throws IOException {
    this.client = new UserClient(secret, address);
    this.losses = losses;
    this.loop = thread.submit(this::write);
  }

  private void write() {
    long last = System.nanoTime();
    while (!thread.isShutdown()) {
      long next = acknowledged.get();
      if (check(next - KEYS) && client.put(key(next), "#" + next).equals("OK")) {
        acknowledged.incrementAndGet();
        long now = System.nanoTime();
        longestPauseNanos.accumulateAndGet(now - last, Math::max);
        last = now;
        client.put("/large/" + next % KEYS, largeValue());
      }
      Pacing.pause(BETWEEN_WRITES);
    }
  }

  /// Reports a loss unless the store has this write, or the unacknowledged one of the next lap.
  /// Returns whether the store has answered.
  private boolean check(long write) {
    if (write < 0) {
      return true;
    }
    String found = client.get(key(write));
    if (!found.isEmpty() && !found.startsWith("#")) {
      return false;
    }
    if (!found.equals("#" + write) && !found.equals("#" + (write + KEYS))) {
      losses.accept("write #%d is lost: %s has '%s'".formatted(write, key(write), found));
    }
    return true;
  }

  private static String key(long write) {
    return "/checked/" + write % KEYS;
  }

  private String largeValue() {
    var bytes = new byte[RANDOM_BYTES];
    random.nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes);
  }

  /// Waits for another write, and returns the longest pause between two since the last call.
  Duration awaitProgress() {
    long before = acknowledged.get();
    Kubernetes.await("a write succeeds", ClusterFixture.SETTLES, () -> acknowledged.get() > before);
    return Duration.ofNanos(longestPauseNanos.getAndSet(0));
  }

  /// Stops, and checks the last lap. Returns the number of acknowledged writes.
  long finish() {
    thread.shutdown();
    Futures.getUnchecked(loop);
    long end = acknowledged.get();
    for (long write = end - KEYS; write < end; write++) {
      long checked = write;
      Kubernetes.await("a read succeeds", ClusterFixture.SETTLES, () -> check(checked));
    }
    return end;
  }

  @Override
  public void close() {
    thread.shutdownNow();
    client.close();
    Uninterruptibles.awaitTerminationUninterruptibly(thread);
  }
}
