package io.kvorum.bench.load;

import java.io.Console;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// A progress line on standard error, updated every second.
public final class ProgressLine implements AutoCloseable {

  private static final int LINE_WIDTH = 70;
  private static final long PROGRAM_BEGUN = System.nanoTime();

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          task -> Thread.ofPlatform().daemon().name("progress").unstarted(task));
  private final LongSupplier done;
  private final String what;
  private final LoadPlan plan;
  private final boolean shown;
  private final long begun = System.nanoTime();
  private long answeredBefore;

  private ProgressLine(boolean shown, LongSupplier done, String what, LoadPlan plan) {
    this.shown = shown;
    this.done = done;
    this.what = what;
    this.plan = plan;
  }

  /// Starts reporting progress, if `shown`.
  ///
  /// @param done the number of requests answered, or events delivered, so far
  /// @param plan its `total` must be in the same unit as `done`
  public static ProgressLine show(boolean shown, LongSupplier done, String what, LoadPlan plan) {
    var progress = new ProgressLine(shown, done, what, plan);
    if (shown) {
      var _ = progress.timer.scheduleAtFixedRate(progress::print, 1, 1, TimeUnit.SECONDS);
    }
    return progress;
  }

  /// Prints a line that stays, with the elapsed seconds.
  public static void say(String line) {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - PROGRAM_BEGUN);
    System.err.printf("%4d s  %s%n", seconds, line);
  }

  public static boolean onTerminal() {
    return Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false);
  }

  private void print() {
    long answered = done.getAsLong();
    long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun);
    String share =
        plan.total() > 0
            ? " of " + plan.total()
            : " in %d of %d s".formatted(seconds, plan.duration().toSeconds());
    System.err.printf("\r%d%s %s, %d/s   ", answered, share, what, answered - answeredBefore);
    answeredBefore = answered;
  }

  @Override
  public void close() {
    timer.shutdownNow();
    if (shown) {
      System.err.print("\r" + " ".repeat(LINE_WIDTH) + "\r");
    }
  }
}
