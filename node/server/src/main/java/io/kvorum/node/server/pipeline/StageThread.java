package io.kvorum.node.server.pipeline;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// The thread of one stage. It sleeps until woken, then runs all pending work.
public final class StageThread {
  /// How long a close waits for the stage's current piece of work.
  private static final long CLOSE_TIMEOUT_MILLIS = 10_000;

  private final Work work;
  private final Consumer<Throwable> onFailure;
  private final Thread thread;
  private volatile boolean closing;

  /// One stage's work.
  @FunctionalInterface
  public interface Work {
    /// Runs the pending work. Returns false if there was none, and the thread then sleeps.
    boolean run() throws Exception;
  }

  public StageThread(String name, Work work, Consumer<Throwable> onFailure) {
    this.work = work;
    this.onFailure = onFailure;
    this.thread = Thread.ofPlatform().name(name).daemon(true).unstarted(this::loop);
  }

  public void start() {
    thread.start();
  }

  Thread thread() {
    return thread;
  }

  /// Wakes the thread to check for work.
  public void wake() {
    LockSupport.unpark(thread);
  }

  /// Stops the thread after the pending work.
  public void close() {
    closing = true;
    wake();
    if (Thread.currentThread().equals(thread)) {
      return;
    }
    try {
      thread.join(CLOSE_TIMEOUT_MILLIS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void loop() {
    try {
      while (true) {
        var lastRound = closing;
        if (work.run()) {
          continue;
        }
        if (lastRound) {
          return;
        }
        LockSupport.park(this);
      }
    } catch (Throwable failure) {
      onFailure.accept(failure);
    }
  }
}
