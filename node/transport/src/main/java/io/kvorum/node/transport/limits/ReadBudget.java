package io.kvorum.node.transport.limits;

import io.kvorum.node.core.kv.model.ResponseBudget;
import org.jspecify.annotations.Nullable;

/// The memory of a read whose size shows only while it runs: a range, a directory of API v2, or the
/// events of an oversized revision.
///
/// The read grows its [Permit] as it goes. If that fails, it drops what it has, waits for a
/// multiple of what it has needed, and starts again. So no read holds memory while it waits, and a
/// large one needs few attempts. One thread at a time may use it.
public final class ReadBudget implements ResponseBudget {
  /// A larger read would delay other calls, and most clients would reject its response.
  private static final long MAX_BYTES = 512 << 20;

  /// The next attempt waits for this multiple of what the last one has needed.
  private static final int GROWTH = 4;

  private final Permit memory;
  private long limit = Long.MAX_VALUE;

  /// The caller keeps the permit, and closes it.
  public ReadBudget(Permit memory) {
    this.memory = memory;
  }

  /// Stops the read beyond this size, even if there is memory for it.
  public ReadBudget upTo(long maxBytes) {
    limit = maxBytes;
    return this;
  }

  @Override
  public boolean tryAcquire(long bytes) {
    return memory.tryAcquire(bytes, Math.min(MAX_BYTES, limit));
  }

  /// The size of this attempt so far, with the bytes that did not fit.
  public long needed() {
    return memory.needed();
  }

  public boolean exceededLimit() {
    return needed() > limit;
  }

  /// Begins another attempt without a wait. Memory that was granted after a wait stays reserved.
  public void restart() {
    memory.restart();
  }

  /// Waits for the memory of another attempt; see [Permit#await]. Returns false, and does not wait,
  /// if the read would not fit even alone.
  public boolean maybeRetry(Runnable attempt, @Nullable Runnable onDeadline) {
    long needed = needed();
    if (needed > MAX_BYTES || memory.isTooLargeForPool()) {
      return false;
    }
    memory.await(needed, Math.max(GROWTH * needed, Permit.MAX_STEP_BYTES), attempt, onDeadline);
    return true;
  }
}
