package io.kvorum.node.storage.log;

import io.kvorum.node.core.log.DiskFailedException;
import io.kvorum.node.core.log.DiskFullException;
import io.kvorum.node.core.log.Log;
import io.kvorum.node.core.log.LogIdentity;
import io.kvorum.node.core.log.LogOptions;
import io.kvorum.node.core.raft.LogPosition;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The member's log in a directory, with the thread that prepares segments in advance.
///
/// The log itself is closed by the thread that writes it, after `stopMaintenance`; `close` does
/// both for a program that has no such thread.
public final class DiskLog implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(DiskLog.class);

  /// How long to wait for space on a full disk before the next segment is tried again.
  private static final long FULL_DISK_RETRY_SECONDS = 10;

  /// The delay before a recovered log's first maintenance, so that the member can finish starting.
  /// The log may request maintenance earlier.
  private static final long START_SECONDS = 5;

  /// A new log has nothing to clean up, and an idle member never needs a zero-filled spare segment.
  private static final long UNTIL_ASKED = Long.MAX_VALUE;

  private static final long STOP_TIMEOUT_MILLIS = 10_000;

  private final Log log;
  private final Semaphore work;
  private final Thread thread;
  private volatile boolean stopping;

  /// Whether the directory holds a log, even a damaged one.
  public static boolean isIn(Path directory) {
    return Log.isIn(new SegmentDirectory(directory));
  }

  /// Creates a log that begins after `start`.
  public static DiskLog create(
      SegmentDirectory directory, LogOptions options, LogIdentity identity, LogPosition start) {
    long salt = new SecureRandom().nextLong();
    return new DiskLog(
        UNTIL_ASKED, wanted -> Log.create(directory, options, identity, salt, start, wanted));
  }

  /// Opens the log; see `Log.open`.
  public static DiskLog open(SegmentDirectory directory, LogOptions options, LogIdentity identity) {
    return new DiskLog(START_SECONDS, wanted -> Log.open(directory, options, identity, wanted));
  }

  private DiskLog(long idleSeconds, Function<Runnable, Log> opening) {
    work = new Semaphore(0);
    log = opening.apply(work::release);
    thread =
        Thread.ofPlatform().name("log-maintenance").daemon().unstarted(() -> maintain(idleSeconds));
    thread.start();
  }

  public Log log() {
    return log;
  }

  private void maintain(long idleSeconds) {
    try {
      awaitWork(idleSeconds);
      while (!stopping) {
        maintainOnce();
        work.acquireUninterruptibly();
        work.drainPermits();
      }
    } catch (DiskFailedException e) {
      // The log rejects the next append with this failure as its cause; that stops the process.
      LOGGER.atError().setCause(e).log("the log's disk has failed");
    }
  }

  private void maintainOnce() {
    try {
      while (!stopping && log.maintain()) {
        // Each call is one step.
      }
    } catch (DiskFullException e) {
      LOGGER
          .atWarn()
          .addKeyValue("retrySeconds", FULL_DISK_RETRY_SECONDS)
          .log("the disk has no room for the log's next segment: {}", String.valueOf(e.getCause()));
      awaitWork(FULL_DISK_RETRY_SECONDS);
      work.release();
    }
  }

  /// Waits until there is work or the time has passed.
  private void awaitWork(long seconds) {
    try {
      boolean _ = work.tryAcquire(seconds, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException("the log's maintenance thread is never interrupted", e);
    }
  }

  /// Stops the maintenance thread. The log may be closed afterwards.
  public void stopMaintenance() {
    stopping = true;
    work.release();
    try {
      thread.join(STOP_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    stopMaintenance();
    log.close();
  }
}
