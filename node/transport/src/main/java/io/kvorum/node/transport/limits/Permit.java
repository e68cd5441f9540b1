package io.kvorum.node.transport.limits;

import io.kvorum.node.transport.logging.Protection;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The memory that one call, or one message of a stream, has reserved in [ClientMemory].
///
/// [#tryAcquire] grows it, [#await] gives it back and waits for a turn, and [#release] and [#close]
/// give it back. So no work holds memory while it waits. A read of unknown size uses it through a
/// [ReadBudget].
///
/// One thread at a time does the work, and any thread may close the permit.
public final class Permit implements AutoCloseable {
  /// Work up to this size takes nothing from the pool, and does not contend for its lock.
  public static final int SMALL_BYTES = 8 << 10;

  /// Growing work doubles its memory, by at most this much, so that it seldom takes the lock.
  static final long MAX_STEP_BYTES = 1 << 20;

  final ConnectionMemory connection;
  final Flow flow;
  private final ClientMemory memory;

  /// The size of the work so far.
  private long needed;

  /// The pool's lock guards changes of the fields below.
  private final AtomicLong granted = new AtomicLong();

  private volatile @Nullable Wait wait;
  private volatile boolean closed;
  private volatile boolean wasGranted;
  private volatile boolean isKnownToAccount;
  private long sinceNanos;
  private boolean isWaitRecorded;

  /// Whether it has waited for [ClientMemory#MAX_WAIT], and others still leave too little room.
  volatile boolean waitedForRoom;

  volatile boolean isForChunks;

  private record Wait(
      long leastBytes, long bytes, Runnable onGrant, @Nullable Runnable onDeadline) {}

  Permit(ConnectionMemory connection, Flow flow) {
    this.flow = flow;
    this.connection = connection;
    this.memory = connection.memory;
  }

  public Flow flow() {
    return flow;
  }

  public long needed() {
    return needed;
  }

  /// Whether waiting is of no use, because the work would not fit even alone.
  boolean isTooLargeForPool() {
    return waitedForRoom ? needed > memory.largest() : memory.isEverTooLarge(needed);
  }

  public boolean isWaiting() {
    return wait != null;
  }

  /// Whether it was granted memory, and has not used it.
  public boolean isUnused() {
    return wasGranted && needed == 0;
  }

  /// Adds bytes to [#needed], and returns whether all of that is reserved.
  public boolean tryAcquire(long bytes) {
    return tryAcquire(bytes, Long.MAX_VALUE);
  }

  boolean tryAcquire(long bytes, long limit) {
    needed += bytes;
    if (needed > limit) {
      return false;
    }
    long lacking = needed - granted.get();
    return needed <= SMALL_BYTES
        || lacking <= 0
        || maybeGrow(lacking + Math.min(granted.get(), MAX_STEP_BYTES))
        || maybeGrow(lacking);
  }

  private boolean maybeGrow(long bytes) {
    isKnownToAccount = true;
    synchronized (memory) {
      boolean grown = !closed && wait == null && memory.tryAcquire(this, bytes, wasGranted);
      granted.addAndGet(grown ? bytes : 0);
      return grown;
    }
  }

  /// Like [#tryAcquire], but bytes that do not fit are not added to [#needed].
  public boolean acquireIfFree(long bytes) {
    boolean taken = tryAcquire(bytes);
    needed -= taken ? 0 : bytes;
    return taken;
  }

  /// Counts memory that exists already, whether or not it fits.
  public void forceAcquire(long bytes) {
    needed += bytes;
    if (needed > Math.max(SMALL_BYTES, granted.get())) {
      isKnownToAccount = true;
      synchronized (memory) {
        if (!closed) {
          memory.take(this, needed - granted.get());
          granted.set(needed);
        }
      }
    }
  }

  /// Releases the reserved bytes beyond this size.
  public void shrinkTo(long bytes) {
    memory.change(() -> {
      long spare = Math.max(0, granted.get() - bytes);
      memory.take(this, -spare);
      granted.addAndGet(-spare);
    });
  }

  /// Gives back what it has, and waits for this many bytes, or for the most that one piece of work
  /// can get. One of the callbacks then runs on the connection's event loop, unless the permit or
  /// the connection is closed first.
  ///
  /// @param onDeadline runs after [ClientMemory#MAX_WAIT]; null to wait without a deadline
  public void await(long bytes, Runnable onGrant, @Nullable Runnable onDeadline) {
    await(0, bytes, onGrant, onDeadline);
  }

  /// Like [#await], for a message that is sent whole even if less was granted. It waits for all the
  /// bytes, up to three quarters of the room. An overrun would close slow clients.
  public void awaitWhole(long bytes, Runnable onGrant, @Nullable Runnable onDeadline) {
    await(Math.min(bytes, memory.room() / 4 * 3), bytes, onGrant, onDeadline);
  }

  /// @param leastBytes a smaller grant is of no use
  void await(long leastBytes, long bytes, Runnable onGrant, @Nullable Runnable onDeadline) {
    var next = new Wait(leastBytes, bytes, onGrant, onDeadline);
    needed = 0;
    isKnownToAccount = true;
    memory.change(() -> {
      giveBack();
      if (!closed) {
        wait = next;
        sinceNanos = memory.now();
        isWaitRecorded = false;
        memory.enqueue(this);
      }
    });
  }

  /// Resets the size of the work to 0, for another attempt. It releases its memory, unless that was
  /// granted after a wait.
  void restart() {
    needed = 0;
    if (!wasGranted) {
      returnToPool();
    }
  }

  /// Gives back what it has, and stops waiting.
  public void release() {
    needed = 0;
    returnToPool();
  }

  /// Like [#release], and from now on counts what it reserves as the connection's backlog. Call it
  /// before the next chunk of a response. Otherwise all streams of a slow client would get memory
  /// before the first has written.
  public void releaseForNextChunk() {
    release();
    isForChunks = true;
  }

  @Override
  public void close() {
    closed = true;
    returnToPool();
  }

  /// Closes it once the connection counts what was just written to it.
  public void closeAfterWrite() {
    if (isKnownToAccount) {
      connection.execute(this::close);
    }
  }

  private void returnToPool() {
    if (isKnownToAccount) {
      memory.change(this::giveBack);
    }
  }

  // ---- Under the pool's lock

  private void giveBack() {
    memory.dequeue(this);
    memory.take(this, -granted.get());
    wait = null;
    granted.set(0);
    wasGranted = false;
  }

  void maybeRecordWait(long nowNanos) {
    if (!isWaitRecorded && nowNanos - sinceNanos >= Protection.NOTICEABLE_WAIT.toNanos()) {
      isWaitRecorded = true;
      connection
          .protections()
          .record(Protection.MEMORY_WAIT, flow, "a request or response waits for memory");
    }
  }

  long wanted() {
    return Objects.requireNonNull(wait).bytes();
  }

  long leastBytes() {
    return Objects.requireNonNull(wait).leastBytes();
  }

  long sinceNanos() {
    return sinceNanos;
  }

  /// Ends the wait with this many bytes. Returns the callback, to be run outside the lock.
  Runnable grant(long bytes) {
    Runnable onGrant = Objects.requireNonNull(wait).onGrant();
    granted.set(bytes);
    wasGranted = true;
    wait = null;
    return unlessClosed(onGrant);
  }

  /// Returns the callback for the deadline; empty if the wait has none.
  Optional<Runnable> reject() {
    return Optional.ofNullable(Objects.requireNonNull(wait).onDeadline()).map(this::unlessClosed);
  }

  private Runnable unlessClosed(Runnable callback) {
    return () ->
        connection.execute(() -> {
          if (!closed) {
            callback.run();
          }
        });
  }
}
