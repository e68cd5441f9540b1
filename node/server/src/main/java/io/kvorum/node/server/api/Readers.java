package io.kvorum.node.server.api;

import io.kvorum.node.runtime.limits.ClientMemory;
import io.kvorum.node.runtime.limits.ConnectionMemory;
import io.kvorum.node.runtime.limits.FairQueue;
import io.kvorum.node.runtime.limits.Reservation;
import io.kvorum.node.server.stage.WaitingRequests;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Threads for reads that must not run on an event loop. Each connection gets an equal share of
/// their time.
public final class Readers implements AutoCloseable {
  /// A connection with fewer waiting reads is not refused for their number.
  private static final int MODEST_READS = 100;

  private final ThreadPoolExecutor threads;
  private final long maxWaiting;
  private final WaitingRequests waiting;
  private final FairQueue<Read> queue = new FairQueue<>(_ -> 1);

  private record Read(ConnectionMemory client, Reservation request, Runnable work) {}

  public Readers(String name, int count, ClientMemory memory) {
    maxWaiting = memory.capacity() / Reservation.SMALL_BYTES;
    waiting = new WaitingRequests(memory.capacity());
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

  /// Queues a read.
  ///
  /// @param requestBytes the size of its request, which stays here even if the client leaves
  /// @return false if the queue is full and the client has more than its share of it
  public synchronized boolean offer(ConnectionMemory client, long requestBytes, Runnable read) {
    if (threads.isShutdown()
        || (queue.size() >= maxWaiting && queue.size(client.share()) >= MODEST_READS)
        || !waiting.maybeAdd(requestBytes)) {
      return false;
    }
    Reservation request = client.reservation();
    request.add(requestBytes);
    queue.add(client.share(), new Read(client, request, read));
    threads.execute(this::readNext);
    return true;
  }

  private void readNext() {
    Read read;
    synchronized (this) {
      read = queue.remove();
    }
    waiting.remove(read.request().needed());
    long began = System.nanoTime();
    try (var _ = read.request()) {
      read.work().run();
    } finally {
      synchronized (this) {
        queue.spent(read.client().share(), System.nanoTime() - began);
      }
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
