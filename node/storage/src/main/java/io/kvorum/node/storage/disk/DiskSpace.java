package io.kvorum.node.storage.disk;

import java.io.File;
import java.nio.file.Path;

/// The space of a file system.
public record DiskSpace(long freeBytes, long totalBytes) {
  /// Stands for a file system that does not tell its size.
  public static final DiskSpace PLENTY = new DiskSpace(1L << 50, 1L << 50);

  private static final int MARGINS_PER_DISK = 8;
  private static final long MAX_MARGIN_BYTES = 512 << 20;

  public static DiskSpace of(Path directory) {
    File file = directory.toFile();
    long totalBytes = file.getTotalSpace();
    return totalBytes <= 0 ? PLENTY : new DiskSpace(file.getUsableSpace(), totalBytes);
  }

  /// The free space that a member needs for its log, a flush and a RocksDB compaction.
  public long marginBytes() {
    return Math.min(totalBytes / MARGINS_PER_DISK, MAX_MARGIN_BYTES);
  }

  /// The part of the margin that is for flushes and the log.
  public long flushBytes() {
    return marginBytes() / 4;
  }

  /// The free space beyond the margin; negative if there is less.
  public long spareBytes() {
    return freeBytes - marginBytes();
  }
}
