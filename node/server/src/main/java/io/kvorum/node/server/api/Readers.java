package io.kvorum.node.server.api;

import io.kvorum.node.transport.limits.Amounts;
import io.kvorum.node.transport.limits.FairQueue;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.limits.QueuedWork;
import io.kvorum.node.transport.port.LoopRounds;
import io.kvorum.node.transport.rpc.ApiError;
import io.kvorum.node.transport.rpc.CallScope;
import java.util.ArrayDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Threads for reads and password checks, which must not run on an event loop. A [FairQueue] shares
/// out their time.
///
/// A read cannot be interrupted, and may take seconds. So a spare thread serves the tenants that
/// find all others taken.
public final class Readers implements AutoCloseable {
  /// A read pays for waiting for the disk, but only up to this multiple of its CPU time. After a
  /// pause of the process or the disk, its client would otherwise starve.
  private static final int MAX_TIME_PER_CPU = 8;

  private final LongSupplier nanos;
  private final LongSupplier cpuNanos;
  private final Pool usual;
  private final Pool spare;

  private record Read(Flow flow, QueuedWork queued, Runnable work, Consumer<ApiError> onFailure) {}

  public Readers(String name, int count) {
    this(name, count, System::nanoTime, LoopRounds::threadCpuNanos);
  }

  Readers(String name, int count, LongSupplier nanos, LongSupplier cpuNanos) {
    this.nanos = nanos;
    this.cpuNanos = cpuNanos;
    usual = new Pool(name, count);
    spare = new Pool(name + "spare-", 1);
  }

  /// Queues a read. It runs even if its call is cancelled, and must then end at once.
  ///
  /// @param onFailure ends the call if the read throws; see [ReadFailures]
  /// @return false if the call is not admitted, or after [#close]
  public boolean offer(
      CallScope call, long requestBytes, Runnable work, Consumer<ApiError> onFailure) {
    QueuedWork queued = usual.threads.isShutdown() ? null : call.maybeQueue(requestBytes);
    if (queued != null) {
      Flow flow = call.flow();
      (usual.isTakenByOthers(flow) ? spare : usual).add(new Read(flow, queued, work, onFailure));
    }
    return queued != null;
  }

  @Override
  public void close() {
    usual.threads.shutdownNow();
    spare.threads.shutdownNow();
  }

  private final class Pool {
    final ThreadPoolExecutor threads;
    private final FairQueue<Read> queue = new FairQueue<>(_ -> 1);

    /// These go first, because they only free what they hold.
    private final ArrayDeque<Read> cancelled = new ArrayDeque<>();

    /// The waiting and running reads, by [Flow#group].
    private final Amounts open = new Amounts();

    Pool(String name, int count) {
      threads =
          new ThreadPoolExecutor(
              count,
              count,
              1,
              TimeUnit.MINUTES,
              new LinkedBlockingQueue<>(),
              Thread.ofPlatform().name(name, 0).daemon().factory(),
              new ThreadPoolExecutor.DiscardPolicy());
      threads.allowCoreThreadTimeOut(true);
    }

    synchronized boolean isTakenByOthers(Flow flow) {
      return open.total() >= threads.getCorePoolSize() && open.of(flow.group()) == 0;
    }

    synchronized void add(Read read) {
      open.add(read.flow().group(), 1);
      queue.add(read.flow(), read);
      read.queued().onCancel(() -> hasten(read));
      threads.execute(this::readNext);
    }

    private synchronized void hasten(Read read) {
      if (queue.cancel(read.flow(), read)) {
        cancelled.add(read);
      }
    }

    private void readNext() {
      Read read;
      boolean isCancelled;
      synchronized (this) {
        isCancelled = !cancelled.isEmpty();
        read = isCancelled ? cancelled.remove() : queue.remove();
      }
      long began = nanos.getAsLong();
      long cpuAtStart = cpuNanos.getAsLong();
      try (var _ = read.queued()) {
        read.work().run();
      } catch (Throwable failure) {
        read.onFailure().accept(ReadFailures.errorOf(failure));
      } finally {
        long limit = MAX_TIME_PER_CPU * (cpuNanos.getAsLong() - cpuAtStart);
        synchronized (this) {
          open.add(read.flow().group(), -1);
          if (!isCancelled) {
            queue.spent(read.flow(), Math.min(nanos.getAsLong() - began, limit));
          }
        }
      }
    }
  }
}
