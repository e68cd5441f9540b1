package io.kvorum.node.agent.backupjob;

import com.google.common.util.concurrent.Uninterruptibles;
import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.backup.ArchiveException.Reason;
import io.kvorum.node.datadir.offline.OfflineProgress;
import io.kvorum.node.net.limits.CpuLimit;
import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The present step of a run. A run may take any time, as long as its step or percentage changes.
final class RunProgress {
  /// Some steps have no percentage. Each of those passes over the store once or twice.
  static final Duration STALL_LIMIT = CpuLimit.OF_PROCESS.stretch(Duration.ofHours(1));

  /// Held while an offline command runs.
  private final ReentrantLock following = new ReentrantLock();

  private volatile @Nullable OfflineProgress followed;
  private volatile boolean cancelled;
  private volatile String step = "starting";
  private String seen = "";
  private Duration seenAt = Duration.ZERO;

  void set(String newStep) {
    step = newStep;
  }

  String step() {
    OfflineProgress offline = followed;
    return offline == null ? step : offline.line();
  }

  /// One thread calls this at intervals, with the age of the run.
  boolean hasStalled(Duration age) {
    String now = step();
    if (!seen.equals(now)) {
      seen = now;
      seenAt = age;
    }
    return age.minus(seenAt).compareTo(STALL_LIMIT) >= 0;
  }

  /// Runs an offline command, whose phases become this run's steps.
  ///
  /// Neither its result nor its failure counts after [#cancel], because its files may have been
  /// removed under it. A verification would take that for damage, and end a sound chain of backups.
  <T> T follow(Function<OfflineProgress, T> command) {
    var offline = new OfflineProgress(step);
    following.lock();
    try {
      followed = offline;
      requireNotCancelled();
      return command.apply(offline);
    } finally {
      followed = null;
      following.unlock();
      requireNotCancelled();
    }
  }

  private void requireNotCancelled() {
    if (cancelled) {
      throw new ArchiveException(Reason.INTERNAL, "interrupted while " + step);
    }
  }

  /// Cancels this and every later offline command, and waits until it writes no more files.
  void cancel(Duration timeout) {
    cancelled = true;
    OfflineProgress offline = followed;
    if (offline != null) {
      offline.cancel();
    }
    if (Uninterruptibles.tryLockUninterruptibly(following, timeout)) {
      following.unlock();
    }
  }
}
