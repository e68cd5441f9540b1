package io.kvorum.node.server.api;

import io.kvorum.node.server.pipeline.WaitingRequests;
import io.kvorum.node.transport.limits.Amounts;
import io.kvorum.node.transport.limits.ClientMemory;
import io.kvorum.node.transport.limits.FairQueue;
import io.kvorum.node.transport.limits.Permit;
import io.kvorum.node.transport.limits.Share;
import io.kvorum.node.transport.port.LoopRounds;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Threads for reads that must not run on an event loop. A [FairQueue] shares out their time.
///
/// A read cannot be interrupted, and may take seconds. So a spare thread serves the tenants that
/// find all others taken.
public final class Readers implements AutoCloseable {
  /// A connection with fewer waiting reads is not rejected for their number.
  private static final int LIGHT_CLIENT_READS = 100;

  /// A read pays for waiting for the disk, but only up to this multiple of its CPU time. After a
  /// pause of the process or the disk, its client would otherwise starve.
  private static final int MAX_TIME_PER_CPU = 8;

  private final LongSupplier nanos;
  private final LongSupplier cpuNanos;
  private final Pool usual;
  private final Pool spare;

  private record Read(Permit request, Runnable work) {}

  public Readers(String name, int count, ClientMemory memory) {
    this(name, count, memory, System::nanoTime, LoopRounds::threadCpuNanos);
  }

  Readers(String name, int count, ClientMemory memory, LongSupplier nanos, LongSupplier cpuNanos) {
    this.nanos = nanos;
    this.cpuNanos = cpuNanos;
    usual = new Pool(name, count, memory.capacity());
    spare = new Pool(name + "spare-", 1, memory.capacity() / 8);
  }

  /// Queues a read.
  ///
  /// @param request an empty permit of the client
  /// @param requestBytes the size of its request, which stays here even if the client leaves
  /// @return false if the queue is full and the client has more than its share of it
  public boolean offer(Permit request, long requestBytes, Runnable work) {
    var read = new Read(request, work);
    return (usual.isTakenByOthers(request.share()) && spare.offer(read, requestBytes))
        || usual.offer(read, requestBytes);
  }

  @Override
  public void close() {
    usual.threads.shutdownNow();
    spare.threads.shutdownNow();
  }

  private final class Pool {
    final ThreadPoolExecutor threads;
    private final long maxWaiting;
    private final WaitingRequests waiting;
    private final FairQueue<Read> queue = new FairQueue<>(_ -> 1);

    /// The waiting and running reads, by [Share#group].
    private final Amounts open = new Amounts();

    Pool(String name, int count, long maxBytes) {
      maxWaiting = maxBytes / Permit.SMALL_BYTES;
      waiting = new WaitingRequests(maxBytes);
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

    synchronized boolean isTakenByOthers(Share share) {
      return open.total() >= threads.getCorePoolSize() && open.of(share.group()) == 0;
    }

    synchronized boolean offer(Read read, long requestBytes) {
      Share share = read.request().share();
      if (threads.isShutdown()
          || (queue.size() >= maxWaiting && queue.size(share) >= LIGHT_CLIENT_READS)
          || !waiting.maybeAdd(requestBytes)) {
        return false;
      }
      read.request().add(requestBytes);
      open.add(share.group(), 1);
      queue.add(share, read);
      threads.execute(this::readNext);
      return true;
    }

    private void readNext() {
      Read read;
      synchronized (this) {
        read = queue.remove();
      }
      waiting.remove(read.request().needed());
      long began = nanos.getAsLong();
      long cpuAtStart = cpuNanos.getAsLong();
      try (var _ = read.request()) {
        read.work().run();
      } finally {
        long limit = MAX_TIME_PER_CPU * (cpuNanos.getAsLong() - cpuAtStart);
        synchronized (this) {
          open.add(read.request().share().group(), -1);
          queue.spent(read.request().share(), Math.min(nanos.getAsLong() - began, limit));
        }
      }
    }
  }
}
