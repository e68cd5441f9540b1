package io.kvorum.node.server.pipeline;

import java.util.concurrent.atomic.AtomicLong;

/// Bounds the parsed requests in a queue. They stay there after their clients have left, and one of
/// many small operations takes far more than was reserved for its upload. Thread-safe.
public final class WaitingRequests {
  /// The length of the queue bounds smaller requests.
  private static final int SMALL_BYTES = 1 << 10;

  private final long maxBytes;
  private final AtomicLong total = new AtomicLong();

  public WaitingRequests(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Counts a request, unless the limit is reached already.
  public boolean maybeAdd(long bytes) {
    return bytes <= SMALL_BYTES
        || total.getAndUpdate(sum -> sum < maxBytes ? sum + bytes : sum) < maxBytes;
  }

  public void remove(long bytes) {
    if (bytes > SMALL_BYTES) {
      total.addAndGet(-bytes);
    }
  }
}
