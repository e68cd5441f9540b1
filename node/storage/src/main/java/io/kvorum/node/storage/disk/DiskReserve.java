package io.kvorum.node.storage.disk;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A file that only takes up space. A member gives it up when something else has filled the disk,
/// so that it can still start, delete keys and compact.
///
/// It is given up only when the member is about to write. Otherwise whatever fills the disk would
/// take that space too. For the same reason a running member leaves enough for the next start.
public final class DiskReserve {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReserve.class);

  /// Enough for a start.
  private static final long MIN_BYTES = 3 << 20;

  /// Enough for a flush of the default size, and a RocksDB compaction.
  private static final long MAX_BYTES = 128 << 20;

  private static final int STEP_BYTES = 1 << 20;
  private static final int MAX_STEPS_AT_ONCE = 4;

  private final Path directory;
  private final Path file;

  /// @param directory any directory on the same disk
  public DiskReserve(Path file, Path directory) {
    this.file = file;
    this.directory = directory;
  }

  /// What a running member can get.
  public long bytes() {
    return Math.max(0, file.toFile().length() - MIN_BYTES);
  }

  /// Grows a little towards the size that a state needs, if the disk has room.
  public synchronized void maybeGrow(long stateBytes) {
    DiskSpace disk = DiskSpace.of(directory);
    long wanted = Math.min(MIN_BYTES + 2 * stateBytes, Math.min(MAX_BYTES, disk.marginBytes()));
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
    DiskSpace disk = DiskSpace.of(directory);
    long lacking = bytes + disk.flushBytes() - disk.freeBytes();
    if (lacking > 0) {
      shrinkTo(Math.max(MIN_BYTES, file.toFile().length() - lacking));
    }
  }

  /// Gives up as much as a start needs.
  public void makeRoomForStart() {
    makeRoomFor(0);
    if (DiskSpace.of(directory).freeBytes() < MIN_BYTES) {
      shrinkTo(0);
    }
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
