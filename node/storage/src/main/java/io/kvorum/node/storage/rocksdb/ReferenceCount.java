package io.kvorum.node.storage.rocksdb;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/// Counts the active users of the native store, so that it is released only after the last one. A
/// read from a released store would crash the process.
final class ReferenceCount {

  /// Added to the count once new users are rejected.
  private static final long ENDED = 1L << 62;

  private static final long IDLE_POLL_NANOS = 10_000_000;

  private final AtomicLong count = new AtomicLong();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition left = lock.newCondition();

  /// Returns false once the store is closing. Each success needs a `leave`.
  boolean maybeEnter() {
    if (count.incrementAndGet() < ENDED) {
      return true;
    }
    leave();
    return false;
  }

  void enter() {
    if (!maybeEnter()) {
      throw new StoreFailure(StoreFailure.Kind.MISUSED, "the store is closed", null);
    }
  }

  /// Lets an active user that waits give up once the store is closing.
  void checkNotEnded() {
    enter();
    leave();
  }

  void leave() {
    if (count.decrementAndGet() == ENDED) {
      lock.lock();
      try {
        left.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }

  /// Rejects new users and waits for the active ones. Returns false on timeout, or if the store was
  /// already closing.
  boolean end(long timeoutMillis) {
    if (count.getAndUpdate(users -> users < ENDED ? users + ENDED : users) >= ENDED) {
      return false;
    }
    long nanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    lock.lock();
    try {
      while (count.get() != ENDED && nanos > 0) {
        nanos = left.awaitNanos(nanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
    return count.get() == ENDED;
  }

  /// Waits until there are no users, then rejects new ones; false on timeout. Unlike `end`, it
  /// rejects nothing while it waits.
  boolean endWhenIdle(long timeoutMillis) {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    while (!count.compareAndSet(0, ENDED)) {
      if (System.nanoTime() - deadline >= 0 || Thread.currentThread().isInterrupted()) {
        return false;
      }
      LockSupport.parkNanos(IDLE_POLL_NANOS);
    }
    return true;
  }

  long now() {
    return count.get() & (ENDED - 1);
  }
}
