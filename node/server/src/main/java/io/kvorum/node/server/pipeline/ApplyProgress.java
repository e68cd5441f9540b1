package io.kvorum.node.server.pipeline;

import io.kvorum.node.storage.rocksdb.RocksStore;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tells an apply thread that is blocked from one that works on a long entry. It looks from
/// outside, at each of Raft's ticks, so it adds nothing to the path of a write.
public final class ApplyProgress {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  /// A thread that only wakes up and waits again takes minutes to use this much CPU time.
  private static final long WORK_NANOS = 1_000_000;

  private final Supplier<Optional<Thread>> busyThread;
  private final Supplier<RocksStore> store;
  private long workedNanos;
  private long writtenBytes;

  /// @param busyThread see [ApplyStage#busyThread]
  public ApplyProgress(Supplier<Optional<Thread>> busyThread, Supplier<RocksStore> store) {
    this.busyThread = busyThread;
    this.store = store;
  }

  /// What has kept the thread from working since the last call. Null if it is idle or has worked.
  public @Nullable String obstacle() {
    Thread thread = busyThread.get().orElse(null);
    if (thread == null) {
      return null;
    }
    RocksStore state = store.get();
    long before = writtenBytes;
    writtenBytes = state.writtenBytes();
    // A write that is held back keeps asking, which takes CPU time.
    if (state.holdsWrites()) {
      return writtenBytes != before
          ? null
          : "its writes wait for RocksDB to flush or compact files; check the speed and the free"
              + " space of its disk";
    }
    long cpuNanos = THREADS.getThreadCpuTime(thread.threadId());
    if (cpuNanos - workedNanos >= WORK_NANOS) {
      workedNanos = cpuNanos;
      return null;
    }
    return "the thread that applies its entries is blocked" + place(thread);
  }

  private static String place(Thread thread) {
    return Stream.of(thread.getStackTrace())
        .filter(frame -> frame.getClassName().startsWith("io.kvorum."))
        .findFirst()
        .map(frame -> " in " + frame.getClassName() + "." + frame.getMethodName())
        .orElse("");
  }
}
