package io.kvorum.node.backup.destination;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// The attempts at one call to an S3 store.
///
/// If 30 % of all requests fail, one call in 30 billion uses up its attempts. A store that is down
/// is given up after about 40 seconds, and one that is silent after a minute. But a command that
/// has run for longer waits as long as it has run, because a failure would repeat all of that work.
final class S3Attempts {

  private static final int MAX_ATTEMPTS = 20;
  private static final int MAX_SLOW_FAILURES = 3;

  /// The pause stops growing at 128 times the first.
  private static final int MAX_DOUBLINGS = 7;

  /// How long to wait.
  ///
  /// @param firstPause the longest pause after the first failure
  /// @param answer the limit of an attempt that sends no data
  /// @param transfer the limit of one that sends a part, or joins the parts
  /// @param outage the longest that any command waits for a store that is unavailable
  record Timing(Duration firstPause, Duration answer, Duration transfer, Duration outage) {

    static final Timing DEFAULT =
        new Timing(
            Duration.ofMillis(30),
            Duration.ofSeconds(20),
            Duration.ofMinutes(10),
            Duration.ofMinutes(15));
  }

  private final String task;
  private final Timing timing;
  private final long retryUntilNanos;
  private int failures;
  private int slowFailures;

  /// Starts to count.
  ///
  /// @param task such as `read s3://bucket/name`
  /// @param age how long the command has run
  S3Attempts(String task, Timing timing, Duration age) {
    this.task = task;
    this.timing = timing;
    retryUntilNanos = System.nanoTime() + Math.min(age.toNanos(), timing.outage().toNanos());
  }

  /// Repeats a request that sends no data until it succeeds.
  <T> T ask(Callable<T> request) {
    return repeat(timing.answer(), request);
  }

  /// Repeats a request that sends data until it succeeds.
  <T> T transfer(Callable<T> request) {
    return repeat(timing.transfer(), request);
  }

  private <T> T repeat(Duration limit, Callable<T> request) {
    while (true) {
      try {
        return once(limit, request);
      } catch (Exception e) {
        failed(S3Failure.of(e), e);
      }
    }
  }

  /// Makes one attempt. A socket has no timeout for writing, but it is closed when a virtual thread
  /// that waits for it is interrupted.
  static <T> T once(Duration limit, Callable<T> request) throws Exception {
    var attempt = new FutureTask<>(request);
    Thread.startVirtualThread(attempt);
    try {
      return attempt.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof Exception cause ? cause : e;
    } catch (TimeoutException e) {
      throw new TimeoutException("no answer within " + limit.toSeconds() + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw e;
    } finally {
      attempt.cancel(true);
    }
  }

  /// Pauses before the next attempt, or throws if there shall be none.
  void failed(S3Failure failure, Exception cause) {
    failures++;
    boolean last =
        switch (failure.retry()) {
          case OFTEN -> false;
          case TWICE -> ++slowFailures >= MAX_SLOW_FAILURES;
          case NEVER -> true;
        };
    boolean keepsRetrying =
        failure.kind() == Kind.UNAVAILABLE
            && failure.retry() != S3Failure.Retry.NEVER
            && System.nanoTime() - retryUntilNanos < 0;
    if ((last || failures >= MAX_ATTEMPTS) && !keepsRetrying) {
      String count =
          failure.kind() == Kind.UNAVAILABLE && failures > 1 ? " in " + failures + " attempts" : "";
      throw new DestinationException(
          failure.kind(),
          "cannot %s%s: %s; %s".formatted(task, count, failure.words(), failure.advice()),
          cause);
    }
    long longest = timing.firstPause().toNanos() << Math.min(failures - 1, MAX_DOUBLINGS);
    try {
      Thread.sleep(Duration.ofNanos(ThreadLocalRandom.current().nextLong(longest / 2, longest)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DestinationException(Kind.UNAVAILABLE, "cannot " + task + ": interrupted", e);
    }
  }
}
