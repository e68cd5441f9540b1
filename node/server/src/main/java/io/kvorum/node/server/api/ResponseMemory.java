package io.kvorum.node.server.api;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.model.ResponseBudget;
import io.kvorum.node.runtime.rpc.ApiError;
import java.util.function.Predicate;

/// The memory budget for read responses, shared by all calls. A response is charged from its first
/// key until the connection has taken its last byte. Without it, one range over a large store or
/// many clients that do not read could exhaust the heap.
///
/// The first bytes of each response are free. A connection costs about as much, and small responses
/// then do not contend for the counter.
public final class ResponseMemory {
  private static final long FREE_BYTES = 64 << 10;
  private static final int FREE_REQUEST_BYTES = 4 << 10;

  /// The minimum growth of a share, so that a large response rarely takes the shared lock.
  private static final long STEP_BYTES = 1 << 20;

  private static final long MAX_BYTES = 512 << 20;

  private final long capacity;

  /// Invariant: 0 ≤ taken ≤ capacity.
  private long taken;

  public ResponseMemory(long capacity) {
    this.capacity = capacity;
  }

  /// Returns a budget of a quarter of the heap. A response is on the heap while it is read, and
  /// also in direct memory while it is sent. The budget is capped on large machines: a larger read
  /// delays other calls, and most clients would reject its response.
  public static ResponseMemory ofHeap() {
    return new ResponseMemory(Math.min(MAX_BYTES, Runtime.getRuntime().maxMemory() / 4));
  }

  /// Returns a share for one response.
  public Share share() {
    return new Share();
  }

  /// Returns a share for a page that no client has asked for yet. It takes an eighth at most.
  Share shareForReadingAhead() {
    return new Share().upTo(capacity / 8);
  }

  /// Whether a page of this size may be read ahead. Most of the budget stays for real requests.
  synchronized boolean mayReadAhead(long pageBytes) {
    return pageBytes <= capacity / 8 && taken <= capacity / 4;
  }

  /// Offers a read to a queue. A queued read holds its request until it runs, even if the client
  /// disconnects, so a large request is charged to this budget.
  ///
  /// @return false if the budget or the queue is full
  boolean offer(Predicate<Runnable> queue, int requestBytes, Runnable read) {
    if (requestBytes <= FREE_REQUEST_BYTES) {
      return queue.test(read);
    }
    if (!maybeTake(requestBytes)) {
      return false;
    }
    boolean queued =
        queue.test(() -> {
          give(requestBytes);
          read.run();
        });
    if (!queued) {
      give(requestBytes);
    }
    return queued;
  }

  /// Returns the bytes currently charged.
  public synchronized long taken() {
    return taken;
  }

  private synchronized boolean maybeTake(long bytes) {
    if (taken + bytes > capacity) {
      return false;
    }
    taken += bytes;
    return true;
  }

  private synchronized void give(long bytes) {
    taken -= bytes;
    Invariant.check(taken >= 0, "room is given back once", taken);
  }

  /// The memory charged to one response. It may be closed on a different thread than it is read on.
  public final class Share implements ResponseBudget, AutoCloseable {
    /// The size of the response so far.
    private long needed;

    private long granted;
    private boolean closed;

    private long limit = Long.MAX_VALUE;

    private Share() {}

    /// Refuses bytes beyond this size of the response, even if there is memory for them.
    synchronized Share upTo(long maxBytes) {
      limit = maxBytes;
      return this;
    }

    synchronized long needed() {
      return needed;
    }

    synchronized boolean exceededLimit() {
      return needed > limit;
    }

    @Override
    public synchronized boolean maybeTake(long bytes) {
      needed += bytes;
      if (needed > limit) {
        return false;
      }
      long lacking = needed - FREE_BYTES - granted;
      if (lacking <= 0) {
        return true;
      }
      return !closed && (maybeGrow(Math.max(lacking, STEP_BYTES)) || maybeGrow(lacking));
    }

    private boolean maybeGrow(long by) {
      if (!ResponseMemory.this.maybeTake(by)) {
        return false;
      }
      granted += by;
      return true;
    }

    /// Returns the error for a response that did not fit.
    public synchronized ApiError refusal() {
      return needed - FREE_BYTES > capacity
          ? ApiError.ANSWER_TOO_LARGE
          : ApiError.TOO_MANY_REQUESTS;
    }

    @Override
    public synchronized void close() {
      if (!closed) {
        closed = true;
        reset();
      }
    }

    /// Returns the memory of a response that is discarded.
    synchronized void reset() {
      give(granted);
      granted = 0;
      needed = 0;
    }
  }
}
