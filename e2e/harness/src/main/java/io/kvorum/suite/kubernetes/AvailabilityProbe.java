package io.kvorum.suite.kubernetes;

import io.grpc.StatusRuntimeException;
import io.kvorum.suite.history.StoreClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A client that writes five times per second, and checks each time whether the status says
/// Available.
final class AvailabilityProbe implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Supplier<List<String>> endpoints;
  private final StatusRows rows;
  private final ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
  private final Gap outage = new Gap();
  private final Gap disagreement = new Gap();
  private final AtomicInteger looks = new AtomicInteger();
  private @Nullable StoreClient client;
  private int dialled;

  /// The longest time between two moments at which all was right.
  private static final class Gap {
    private long last = System.nanoTime();
    private long longest;

    synchronized void see(boolean right) {
      long now = System.nanoTime();
      longest = Math.max(longest, now - last);
      last = right ? now : last;
    }

    synchronized Duration take() {
      see(false);
      Duration taken = Duration.ofNanos(longest);
      longest = 0;
      return taken;
    }
  }

  AvailabilityProbe(Supplier<List<String>> endpoints, StatusRows rows) {
    this.endpoints = endpoints;
    this.rows = rows;
    var _ = clock.scheduleWithFixedDelay(this::poll, 0, 200, TimeUnit.MILLISECONDS);
  }

  private void poll() {
    boolean served = endpoints.get().stream().anyMatch(_ -> write());
    outage.see(served);
    disagreement.see(rows.latest().map(row -> row.available() == served).orElse(false));
    looks.incrementAndGet();
  }

  /// Through the member that answered last; after a failure through the next.
  private boolean write() {
    if (client == null) {
      List<String> members = endpoints.get();
      if (members.isEmpty()) {
        return false;
      }
      client = new StoreClient(members.get(dialled++ % members.size()), TIMEOUT);
    }
    try {
      return client.put("probe", "") > 0;
    } catch (StatusRuntimeException _) {
      client.close();
      client = null;
      return false;
    }
  }

  int looks() {
    return looks.get();
  }

  /// The longest time without an acknowledged write since the last call.
  Duration takeOutage() {
    return outage.take();
  }

  /// The longest time since the last call for which the status said otherwise than this client saw.
  Duration takeDisagreement() {
    return disagreement.take();
  }

  @Override
  public void close() {
    clock.close();
    if (client != null) {
      client.close();
    }
  }
}
