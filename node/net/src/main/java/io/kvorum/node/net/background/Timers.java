package io.kvorum.node.net.background;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/// The only way to run a task later. An executor would keep a failure in a future that nobody
/// reads, and end a periodic task without a word. Here it [stops the program][BackgroundFailures].
///
/// So a task must catch what it expects, such as an unreadable file or a failed call.
public final class Timers {
  private Timers() {}

  /// A scheduled task.
  public static final class Timer {
    private final ScheduledFuture<?> scheduled;

    private Timer(ScheduledFuture<?> scheduled) {
      this.scheduled = scheduled;
    }

    /// A task that is running finishes.
    public void cancel() {
      scheduled.cancel(false);
    }

    public boolean isDue() {
      return scheduled.getDelay(TimeUnit.NANOSECONDS) <= 0;
    }
  }

  /// Runs the task after each pause.
  public static Timer every(
      ScheduledExecutorService executor, long pause, TimeUnit unit, Runnable task) {
    return new Timer(executor.scheduleWithFixedDelay(() -> run(task), pause, pause, unit));
  }

  /// Runs the task once.
  public static Timer after(
      ScheduledExecutorService executor, long delay, TimeUnit unit, Runnable task) {
    return new Timer(executor.schedule(() -> run(task), delay, unit));
  }

  /// Like [#after], for work on a request or a connection. Only a
  /// [fatal][BackgroundFailures#isFatal] failure stops the program, and others are logged. A client
  /// could else stop each member in turn.
  public static Timer forClient(
      ScheduledExecutorService executor, long delay, TimeUnit unit, Runnable task) {
    return new Timer(executor.schedule(() -> runForClient(task), delay, unit));
  }

  private static void run(Runnable task) {
    try {
      task.run();
    } catch (Throwable failure) {
      BackgroundFailures.report(failure);
      throw failure;
    }
  }

  private static void runForClient(Runnable task) {
    try {
      task.run();
    } catch (Throwable failure) {
      if (BackgroundFailures.isFatal(failure)) {
        BackgroundFailures.report(failure);
      } else {
        System.getLogger(Timers.class.getName())
            .log(System.Logger.Level.WARNING, "a task for a client has failed", failure);
      }
    }
  }
}
