package io.kvorum.node.server.pipeline;

import io.grpc.Context;
import io.kvorum.node.core.kv.apply.Applied;
import io.kvorum.node.core.kv.read.ReadView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/// Calls that wait, with a timeout, until this member's state has applied an index.
public final class StateWaiters implements StateObserver {
  /// More than a briefly lagging member needs. Further calls continue without waiting.
  private static final int MAX_WAITING = 10_000;

  private final long timeoutNanos;
  private final LongSupplier nanoTime;
  private final LongSupplier currentProgress;
  private final PriorityQueue<Wait> waiting =
      new PriorityQueue<>(Comparator.comparingLong(Wait::goal));
  private volatile boolean any;

  private record Wait(long goal, long deadlineNanos, Runnable resume) {}

  /// @param currentProgress returns the progress that a waiting call would see now
  public StateWaiters(long timeoutNanos, LongSupplier nanoTime, LongSupplier currentProgress) {
    this.timeoutNanos = timeoutNanos;
    this.nanoTime = nanoTime;
    this.currentProgress = currentProgress;
  }

  /// Runs `resume` when the state reaches the goal, or after the timeout. If the current call is
  /// cancelled first, it drops `resume`, whose memory nothing counts any more.
  public void until(long goal, Runnable resume) {
    if (currentProgress.getAsLong() < goal && maybeWait(goal, resume)) {
      return;
    }
    resume.run();
  }

  private synchronized boolean maybeWait(long goal, Runnable resume) {
    any = true;
    // Read after `any` is set: either the apply stage sees the wait, or this sees the state.
    if (waiting.size() == MAX_WAITING || currentProgress.getAsLong() >= goal) {
      return false;
    }
    var kept = new AtomicReference<>(resume);
    Context.current().addListener(_ -> kept.set(() -> {}), Runnable::run);
    waiting.add(
        new Wait(
            goal,
            nanoTime.getAsLong() + timeoutNanos,
            () -> Objects.requireNonNull(kept.get()).run()));
    return true;
  }

  @Override
  public void applied(Applied applied) {
    if (any) {
      release(applied.view().appliedIndex());
    }
  }

  @Override
  public void restored(ReadView view) {
    if (any) {
      release(view.appliedIndex());
    }
  }

  private void release(long now) {
    var released = new ArrayList<Runnable>();
    synchronized (this) {
      while (!waiting.isEmpty() && waiting.element().goal() <= now) {
        released.add(waiting.remove().resume());
      }
      any = !waiting.isEmpty();
    }
    released.forEach(Runnable::run);
  }

  /// Resumes the calls that have timed out.
  public void sweep() {
    if (!any) {
      return;
    }
    var late = new ArrayList<Runnable>();
    synchronized (this) {
      long now = nanoTime.getAsLong();
      // A single pass, because the apply stage waits for this lock.
      waiting.removeIf(wait -> {
        boolean isLate = now - wait.deadlineNanos() >= 0;
        if (isLate) {
          late.add(wait.resume());
        }
        return isLate;
      });
    }
    late.forEach(Runnable::run);
  }
}
