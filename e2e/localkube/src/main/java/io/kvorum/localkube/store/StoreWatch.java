package io.kvorum.localkube.store;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Delivers the store's changes to one reader. A reader that falls too far behind is cut off and
/// must list again.
public final class StoreWatch implements AutoCloseable {

  /// A reader that is this many changes behind costs more memory than a fresh list.
  private static final int MAX_BEHIND = 20_000;

  private final ObjectStore store;
  private final Predicate<ObjectKey> filter;
  private final BlockingQueue<ObjectChange> waiting = new ArrayBlockingQueue<>(MAX_BEHIND);
  private volatile boolean overrun;

  StoreWatch(ObjectStore store, Predicate<ObjectKey> filter) {
    this.store = store;
    this.filter = filter;
  }

  /// The next change, or null on timeout.
  public @Nullable ObjectChange poll(long timeout, TimeUnit unit) throws InterruptedException {
    return waiting.poll(timeout, unit);
  }

  /// Blocks until the next change arrives.
  public ObjectChange take() throws InterruptedException {
    return waiting.take();
  }

  /// True when changes were lost because the reader was too slow.
  public boolean overrun() {
    return overrun;
  }

  @Override
  public void close() {
    store.unwatch(this);
  }

  void offer(ObjectChange change) {
    if (!overrun && filter.test(change.key()) && !waiting.offer(change)) {
      overrun = true;
    }
  }
}
