package io.kvorum.node.datadir.offline;

import java.io.PrintStream;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Prints at intervals what a long command is doing. A short one prints nothing.
public final class OfflineProgress implements AutoCloseable {
  private static final long INTERVAL_SECONDS = 10;

  private final Semaphore closed = new Semaphore(0);
  private volatile Phase phase = new Phase("starting", 0, new AtomicLong());

  private record Phase(String what, long total, AtomicLong done) {
    String line() {
      return total <= 0 ? what : what + ": " + Math.min(100, 100 * done.get() / total) + "%";
    }
  }

  public OfflineProgress(PrintStream errors) {
    Thread.ofPlatform().name("progress").daemon().start(() -> print(errors));
  }

  /// Begins a phase whose length is not known.
  void begin(String what) {
    begin(what, 0);
  }

  /// Begins a phase of `total` units of work.
  void begin(String what, long total) {
    phase = new Phase(what, total, new AtomicLong());
  }

  void advance(long units) {
    phase.done.addAndGet(units);
  }

  private void print(PrintStream errors) {
    try {
      while (!closed.tryAcquire(INTERVAL_SECONDS, TimeUnit.SECONDS)) {
        errors.println(phase.line());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closed.release();
  }
}
