package io.kvorum.node.core.replica;

import java.util.concurrent.atomic.AtomicLong;

/// Generates unique request ids: consecutive numbers from a random start.
///
/// Two processes that each make 2^40 requests overlap with a probability of 2^-23. Even then, it
/// matters only if both wait for the same id at the same time.
public final class RequestIds {
  private final AtomicLong next;

  /// @param start 64 random bits, new for each process of a member
  public RequestIds(long start) {
    this.next = new AtomicLong(start);
  }

  public long next() {
    return next.getAndIncrement();
  }
}
