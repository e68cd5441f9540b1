package io.kvorum.node.core.lease;

import io.kvorum.node.core.kv.model.Lease;
import java.util.ArrayList;
import java.util.List;

/// One lease and its deadline. Only the leader uses the deadline.
///
/// Guarded by its own monitor, so a renewal and an expiry never both succeed.
public final class LeaseClock {
  private final long id;
  private final long ttlSeconds;

  /// The hash of its tenant's prefix, which may be long. Equal hashes only share their turns.
  final int tenantHash;

  private long remainingSeconds;

  /// The number of checkpoints that were proposed but not applied. Some may be lost.
  private int pendingCheckpoints;

  private long deadlineNanos;
  private long nextCheckpointNanos = Long.MAX_VALUE;
  private State state = State.RUNNING;
  private List<Runnable> whenRevoked = List.of();

  private enum State {
    RUNNING,
    /// The deadline has passed, and the revocation is pending.
    EXPIRED,
    REVOKED
  }

  /// The result of a renewal.
  enum Renewal {
    RENEWED,
    /// Renewed, but an applied or pending checkpoint records less time. A future leader must not
    /// use that checkpoint.
    RENEWED_AFTER_CHECKPOINT,
    /// The lease has expired, and its revocation is not applied yet.
    EXPIRED,
    GONE
  }

  LeaseClock(Lease lease) {
    this.id = lease.id();
    this.tenantHash = lease.tenant().hashCode();
    this.ttlSeconds = lease.ttlSeconds();
    this.remainingSeconds = lease.remainingSeconds();
  }

  public long id() {
    return id;
  }

  long ttlSeconds() {
    return ttlSeconds;
  }

  /// Starts a checkpoint and returns the remaining seconds. The result is at least 1, because 0
  /// means the full TTL.
  synchronized long startCheckpoint(long nowNanos) {
    pendingCheckpoints++;
    return Math.max(1, Math.ceilDiv(deadlineNanos - nowNanos, LeaseSettings.NANOS_PER_SECOND));
  }

  /// Records an applied checkpoint; 0 means the full TTL.
  synchronized void checkpointed(long seconds) {
    remainingSeconds = seconds;
    boolean isPartial = seconds > 0;
    pendingCheckpoints = Math.max(0, pendingCheckpoints - (isPartial ? 1 : 0));
  }

  /// The time that a new leader starts with: the last checkpoint, or else the full TTL.
  synchronized long effectiveSeconds() {
    return remainingSeconds > 0 ? remainingSeconds : ttlSeconds;
  }

  /// Starts the clock in a new term. Pending checkpoints of earlier terms can no longer be applied.
  synchronized void begin(long untilNanos) {
    pendingCheckpoints = 0;
    runUntil(untilNanos);
  }

  synchronized void runUntil(long nanos) {
    deadlineNanos = nanos;
    if (state == State.EXPIRED) {
      state = State.RUNNING;
    }
  }

  synchronized void extendTo(long nanos) {
    deadlineNanos += Math.max(0, nanos - deadlineNanos);
  }

  synchronized long deadlineNanos() {
    return deadlineNanos;
  }

  synchronized Renewal renew(long nowNanos) {
    return switch (state) {
      case RUNNING -> {
        deadlineNanos = nowNanos + LeaseSettings.nanos(ttlSeconds);
        boolean hasCheckpoint = remainingSeconds > 0 || pendingCheckpoints > 0;
        yield hasCheckpoint ? Renewal.RENEWED_AFTER_CHECKPOINT : Renewal.RENEWED;
      }
      case EXPIRED -> Renewal.EXPIRED;
      case REVOKED -> Renewal.GONE;
    };
  }

  /// Marks the lease as expired if its time is over; true if it is expired and not yet revoked.
  synchronized boolean maybeExpire(long nowNanos) {
    if (state == State.RUNNING && deadlineNanos - nowNanos <= 0) {
      state = State.EXPIRED;
    }
    return state == State.EXPIRED;
  }

  synchronized boolean isRunning() {
    return state == State.RUNNING;
  }

  synchronized long nextCheckpointNanos() {
    return nextCheckpointNanos;
  }

  synchronized void checkpointAt(long nanos) {
    nextCheckpointNanos = nanos;
  }

  /// Calls back when the lease is revoked, at once if it is already.
  public void whenRevoked(Runnable callback) {
    synchronized (this) {
      if (state != State.REVOKED) {
        var more = new ArrayList<>(whenRevoked);
        more.add(callback);
        whenRevoked = more;
        return;
      }
    }
    callback.run();
  }

  void revoked() {
    List<Runnable> callbacks;
    synchronized (this) {
      state = State.REVOKED;
      callbacks = whenRevoked;
      whenRevoked = List.of();
    }
    callbacks.forEach(Runnable::run);
  }
}
