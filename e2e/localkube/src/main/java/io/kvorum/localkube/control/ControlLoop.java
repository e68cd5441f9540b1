package io.kvorum.localkube.control;

import io.kvorum.localkube.api.ResourceApi;
import io.kvorum.localkube.store.ObjectKey;
import io.kvorum.localkube.store.StoreWatch;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a task in its own thread after changes, and again when the task requests it. Changes that
/// arrive close together cause one run.
public final class ControlLoop implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ControlLoop.class);

  /// Changes come in bursts. This delay lets one run handle a whole burst.
  private static final long GATHER_MILLIS = 5;

  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);

  private final ResourceApi api;
  private final Predicate<ObjectKey> filter;
  private final Supplier<Duration> task;
  private final Thread thread;
  private volatile boolean closed;

  /// @param task returns the longest time to wait for a change before it runs again
  public ControlLoop(
      String name, ResourceApi api, Predicate<ObjectKey> filter, Supplier<Duration> task) {
    this.api = api;
    this.filter = filter;
    this.task = task;
    this.thread = Thread.ofVirtual().name(name).start(this::run);
  }

  private void run() {
    while (!closed) {
      try (StoreWatch watch = api.changes(filter)) {
        follow(watch);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /// Returns if the watch overruns. The next watch starts with a full run.
  private void follow(StoreWatch watch) throws InterruptedException {
    while (!closed && !watch.overrun()) {
      Duration wait = attempt();
      if (watch.poll(wait.toMillis(), TimeUnit.MILLISECONDS) != null) {
        while (watch.poll(GATHER_MILLIS, TimeUnit.MILLISECONDS) != null && !watch.overrun()) {
          // Drain the burst. One run handles all of it.
        }
      }
    }
  }

  private Duration attempt() {
    try {
      return task.get();
    } catch (RuntimeException e) {
      if (!closed) {
        LOG.warn("{} will try again: {}", thread.getName(), e.toString(), e);
      }
      return AFTER_FAILURE;
    }
  }

  /// Stops the loop and waits for a running task.
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    try {
      thread.join(Duration.ofSeconds(10));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
