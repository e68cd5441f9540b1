package io.kvorum.node.net.background;

import io.kvorum.node.net.process.Halt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/// A failure that nobody waits for stops the program. It goes the way of a thread's uncaught
/// exception, for which each program sets a handler at its start.
public final class BackgroundFailures {
  private BackgroundFailures() {}

  /// Ends a task quietly, because what it works on was closed on purpose.
  public static final class StoppedException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public StoppedException(String message) {
      super(message);
    }
  }

  /// Passes a failure to the program's handler.
  public static void report(Throwable failure) {
    if (!(failure instanceof StoppedException)) {
      Thread thread = Thread.currentThread();
      thread
          .getUncaughtExceptionHandler()
          .uncaughtException(
              thread,
              failure instanceof StackOverflowError ? new IllegalStateException(failure) : failure);
    }
  }

  /// Reports the failure of a future that nobody else reads.
  public static void watch(CompletableFuture<?> work) {
    var _ =
        work.whenComplete((_, failure) -> {
          if (failure != null) {
            report(
                failure instanceof CompletionException && failure.getCause() != null
                    ? failure.getCause()
                    : failure);
          }
        });
  }

  /// Whether a failure stops the program even in a client's request. A stack overflow does not:
  /// deeply nested input can cause it, and it leaves other work intact.
  public static boolean isFatal(Throwable failure) {
    return failure instanceof Error && !(failure instanceof StackOverflowError);
  }

  /// Sets the handler of a program that has nothing to save: it logs the failure and exits with 1.
  /// These programs give each request a thread, so a thread's own stack overflow is only logged.
  public static void exitAfter(Consumer<Throwable> log) {
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
      try {
        log.accept(failure);
      } finally {
        if (!(failure instanceof StackOverflowError)) {
          Halt.now(1);
        }
      }
    });
  }
}
