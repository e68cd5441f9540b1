package io.kvorum.testkit;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.opentest4j.TestAbortedException;

/// Waits for a condition of the outside world, within a bound, and says what did not come true.
///
/// Other processes announce nothing to a test, so their state is asked for again and again: the
/// condition decides when to go on, never the clock.
public final class Await {

  private static final Duration PAUSE = Duration.ofMillis(20);

  /// Pauses grow with the wait: asking takes the processor from what is waited for.
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(400);

  private Await() {}

  /// Returns when the condition holds. A condition that throws does not hold yet; the last
  /// exception is the cause of the failure.
  public static void until(String what, Duration bound, Callable<Boolean> condition) {
    until(what, bound, PAUSE, condition);
  }

  /// As above, for a question whose answer costs so much that it is asked only after each pause.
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
