package io.kvorum.node.storage.disk;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.kvorum.node.core.disk.DiskBudget;
import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.core.disk.Shortage;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A file that only takes up space. A member gives it up when something else has filled the disk,
/// so that it can still start, delete keys and compact.
///
/// It is given up only when the member is about to write. Otherwise whatever fills the disk would
/// take that space too. For the same reason a running member leaves enough for the next start.
public final class DiskReserve {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);

  private static final int STEP_BYTES = 1 << 20;
  private static final int MAX_STEPS_AT_ONCE = 4;
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// A writer counts as waiting for this long after its last attempt.
  private static final long WAITING_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final Path directory;
  private final Path logDirectory;
  private final Path file;

  /// The directories whose file system has made a file although it reported no free inode.
  private final Set<Path> miscounted = ConcurrentHashMap.newKeySet();

  private volatile Shortage awaited = Shortage.BYTES;
  private volatile long waitedNanos = System.nanoTime() - WAITING_NANOS;
  private volatile boolean isClosed;

  /// @param directory any directory on the same disk
  /// @param logDirectory it may be on another disk
  public DiskReserve(Path file, Path directory, Path logDirectory) {
    this.file = file;
    this.directory = directory;
    this.logDirectory = logDirectory;
  }

  /// Measures the file system of a directory.
  public static Disk diskOf(Path directory) {
    long totalBytes = directory.toFile().getTotalSpace();
    return totalBytes <= 0
        ? Disk.PLENTY
        : new Disk(directory.toFile().getUsableSpace(), totalBytes);
  }

  /// What a running member can get.
  public long bytes() {
    return Math.max(0, file.toFile().length() - DiskBudget.START_BYTES);
  }

  /// Grows a little towards the size that a state needs, if the disk has room.
  public synchronized void maybeGrow(long stateBytes) {
    Disk disk = diskOf(directory);
    long wanted = disk.reserveBytes(stateBytes);
    long steps = Math.min(wanted - file.toFile().length(), disk.spareBytes()) / STEP_BYTES;
    try {
      for (int i = 0; i < Math.min(steps, MAX_STEPS_AT_ONCE); i++) {
        // Zeroes would take no space on a file system that compresses.
        var noise = new byte[STEP_BYTES];
        ThreadLocalRandom.current().nextBytes(noise);
        Files.write(file, noise, CREATE, APPEND);
      }
    } catch (IOException failure) {
      LOG.debug("cannot enlarge {}; the next call tries again", file, failure);
    }
  }

  /// Gives up as much as the disk lacks for this many more bytes and a flush.
  public synchronized void makeRoomFor(long bytes) {
    Disk disk = diskOf(directory);
    long lacking = bytes + disk.flushBytes() - disk.freeBytes();
    if (lacking > 0) {
      shrinkTo(Math.max(DiskBudget.START_BYTES, file.toFile().length() - lacking));
    }
  }

  /// Gives up as much as a start needs, and waits until the state can be opened.
  public void makeRoomForStart() {
    makeRoomFor(0);
    if (diskOf(directory).freeBytes() < DiskBudget.START_BYTES) {
      shrinkTo(0);
    }
    while ((diskOf(directory).freeBytes() < STEP_BYTES || lacksInodes()) && awaitRoom()) {
      // An exit would only lead to the next start.
    }
    waitedNanos = System.nanoTime() - WAITING_NANOS;
  }

  /// Makes room after a write has found none, or else pauses. Returns whether to try again.
  public boolean awaitRoom() {
    // RocksDB repeats its error for seconds after room has returned, so the cause stays.
    return awaitRoom(isAwaited() ? awaited : Shortage.BYTES);
  }

  /// As [#awaitRoom()], for a writer whose error tells a quota from a full disk.
  public boolean awaitRoom(Shortage reported) {
    long before = bytes();
    makeRoomFor(0);
    if (bytes() == before) {
      Shortage cause = lacksInodes() ? Shortage.INODES : reported;
      if (!isAwaited() || cause != awaited) {
        LOG.warn("the member waits, because {}; {}", cause.description(), cause.advice());
      }
      awaited = cause;
      waitedNanos = System.nanoTime();
      LockSupport.parkNanos(RETRY_NANOS);
    }
    return !isClosed;
  }

  /// What a writer waits for, or the inodes that the next one would wait for. Null if neither.
  public @Nullable Shortage shortage() {
    if (lacksInodes()) {
      return Shortage.INODES;
    }
    return isAwaited() ? awaited : null;
  }

  private boolean isAwaited() {
    return System.nanoTime() - waitedNanos < WAITING_NANOS;
  }

  private boolean lacksInodes() {
    return lacksInodes(directory) || lacksInodes(logDirectory);
  }

  /// XFS and ZFS make inodes out of free space, so a full disk has none either.
  private boolean lacksInodes(Path in) {
    return !miscounted.contains(in)
        && Inodes.of(in).areShort(() -> makesFile(in))
        && diskOf(in).freeBytes() >= STEP_BYTES;
  }

  private synchronized boolean makesFile(Path in) {
    try {
      Files.delete(Files.write(in.resolve("INODE"), new byte[0]));
    } catch (IOException _) {
      return false;
    }
    // An inode may just have been freed.
    if (Inodes.of(in).free() == 0) {
      miscounted.add(in);
    }
    return true;
  }

  /// Lets the writes that wait fail, so that the member can stop.
  public void close() {
    isClosed = true;
  }

  private synchronized void shrinkTo(long bytes) {
    if (file.toFile().length() > bytes) {
      LOG.warn("the disk of {} is nearly full, so the member uses its reserve", directory);
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        channel.truncate(bytes);
      } catch (IOException failure) {
        LOG.warn("cannot shrink {}", file, failure);
      }
    }
  }
}
