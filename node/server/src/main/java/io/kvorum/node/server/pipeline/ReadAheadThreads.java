package io.kvorum.node.server.pipeline;

import io.kvorum.node.core.kv.apply.Committed;
import io.kvorum.node.core.kv.apply.ReadAhead;
import io.kvorum.node.core.raft.Entry;
import io.kvorum.node.core.raft.EntryType;
import io.kvorum.node.storage.rocksdb.StoreFailure;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// The threads of one state's [ReadAhead]. The longer a read takes, the more of them run. They end
/// when idle.
final class ReadAheadThreads {
  private static final int MAX_THREADS = 16;

  /// A read from the kernel's cache takes less than this, and gains nothing from a second thread.
  private static final long NANOS_PER_THREAD = 60_000;

  /// The mean time follows about this many reads.
  private static final int AVERAGED_READS = 16;

  private static final Executor POOL =
      Executors.newCachedThreadPool(Thread.ofPlatform().name("read-ahead-", 0).daemon().factory());

  private final ReadAhead reads;
  private final Consumer<Throwable> onFailure;
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicLong meanNanos = new AtomicLong();

  /// The index of the last entry that was queued. Confined to the Raft loop.
  private long lastIndex;

  ReadAheadThreads(ReadAhead reads, Consumer<Throwable> onFailure) {
    this.reads = reads;
    this.onFailure = onFailure;
    reads.wakeReadersBy(this::maybeStart);
  }

  /// Queues those of the entries that are new, unless they would overtake others.
  ///
  /// @param passedIndex entries up to here no longer count as overtaken
  void add(List<Entry> entries, long passedIndex) {
    lastIndex = Math.max(lastIndex, passedIndex);
    for (Entry entry : entries) {
      if (entry.index() == lastIndex + 1
          && (entry.type() != EntryType.COMMAND
              || reads.maybeAdd(
                  new Committed.CommandEntry(entry.index(), entry.term(), entry.data())))) {
        lastIndex++;
      }
    }
    maybeStart();
  }

  /// Starts one thread, which starts the next.
  private void maybeStart() {
    int now = running.get();
    if (now < wanted() && reads.waiting() > 0 && running.compareAndSet(now, now + 1)) {
      POOL.execute(this::read);
    }
  }

  private int wanted() {
    return Math.clamp(meanNanos.get() / NANOS_PER_THREAD, 1, MAX_THREADS);
  }

  private void read() {
    try {
      while (reads.waiting() > 0) {
        long start = System.nanoTime();
        reads.readNext();
        long nanos = Math.min(System.nanoTime() - start, 2 * MAX_THREADS * NANOS_PER_THREAD);
        meanNanos.updateAndGet(mean -> mean + (nanos - mean) / AVERAGED_READS);
      }
      running.decrementAndGet();
      maybeStart();
    } catch (StoreFailure _) {
      // The store is closed, or has reported the failure itself.
    } catch (Throwable failure) {
      onFailure.accept(failure);
    }
  }
}
