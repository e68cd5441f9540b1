package io.kvorum.testkit;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/// Polls an external condition until a timeout, and names the condition if it fails.
///
/// Other processes do not notify a test, so their state is polled. The test proceeds when the
/// condition holds, never after a fixed delay.
public final class Await {

  private static final Duration PAUSE = Duration.ofMillis(20);

  /// The pause grows with the wait, because polling takes CPU from the process being waited for.
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(400);

  private Await() {}

  /// Returns when the condition holds. An exception counts as false, and the last one becomes the
  /// cause of a timeout.
  public static void until(String what, Duration bound, Callable<Boolean> condition) {
    until(what, bound, PAUSE, condition);
  }

  /// The same with a custom pause, for a condition that is expensive to check.
  public static void until(
      String what, Duration bound, Duration pause, Callable<Boolean> condition) {
    long begin = System.nanoTime();
    long end = begin + bound.toNanos();
    @Nullable Exception last = null;
    do {
      try {
        if (condition.call()) {
          return;
        }
        last = null;
      } catch (TestAbortedException leftOut) {
        throw leftOut;
      } catch (Exception e) {
        last = e;
      }
      long grown = Math.min((System.nanoTime() - begin) / 10, LONGEST_PAUSE.toNanos());
      LockSupport.parkNanos(Math.max(pause.toNanos(), grown));
    } while (System.nanoTime() < end && !Thread.currentThread().isInterrupted());
    throw new AssertionError("not within " + bound.toMillis() + " ms: " + what, last);
  }
}
