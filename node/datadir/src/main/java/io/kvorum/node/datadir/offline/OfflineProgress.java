package io.kvorum.node.datadir.offline;

import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;

/// How far an offline command is. Other threads may read it, and cancel the command through it.
public final class OfflineProgress {
  private volatile Phase phase;
  private volatile boolean cancelled;

  private record Phase(String what, long total, AtomicLong done) {
    String line() {
      return total <= 0 ? what : what + ": " + Math.min(100, 100 * done.get() / total) + "%";
    }
  }

  public OfflineProgress(String firstPhase) {
    phase = new Phase(firstPhase, 0, new AtomicLong());
  }

  /// The present phase, with a percentage if its length is known.
  public String line() {
    return phase.line();
  }

  /// Makes the command fail when it next reports progress. A restore and a backup do that after
  /// their last read, and before they mark their result as whole.
  public void cancel() {
    cancelled = true;
  }

  /// Begins a phase whose length is not known.
  void begin(String what) {
    begin(what, 0);
  }

  /// Begins a phase of `total` units of work.
  public void begin(String what, long total) {
    requireNotCancelled();
    phase = new Phase(what, total, new AtomicLong());
  }

  public void advance(long units) {
    requireNotCancelled();
    phase.done.addAndGet(units);
  }

  private void requireNotCancelled() {
    if (cancelled) {
      throw new CancellationException("cancelled while " + line());
    }
  }
}
