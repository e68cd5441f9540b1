package io.kvorum.node.core.log;

import io.kvorum.node.core.disk.DiskBudget.Disk;

/// Sizes of the log.
///
/// @param segmentBytes the size of a prepared or recycled segment file
/// @param firstSegmentBytes the size of a segment that is needed before a prepared one is ready:
///   small, so that a fresh member's first write does not wait for zeroes
/// @param spareSegments the maximum number of recycled segments kept for reuse
/// @param recentBytes how many bytes of the newest entries stay in memory
public record LogOptions(
    int segmentBytes, int firstSegmentBytes, int spareSegments, long recentBytes) {

  private static final int MIN_SEGMENT_BYTES = 1024;
  private static final int MAX_SEGMENT_BYTES = 1 << 30;

  /// Raft caches the newest entries itself. The log's cache only serves reads right after a sync.
  public static final LogOptions DEFAULT = new LogOptions(64 << 20, 1 << 20, 2, 1 << 20);

  /// Returns the default sizes, or smaller ones for a small disk.
  public static LogOptions forDisk(Disk disk) {
    int least = DEFAULT.firstSegmentBytes;
    int segmentBytes = Math.clamp(disk.fileBytes() / least * least, least, DEFAULT.segmentBytes);
    return new LogOptions(segmentBytes, least, DEFAULT.spareSegments, DEFAULT.recentBytes);
  }

  public LogOptions {
    if (segmentBytes < MIN_SEGMENT_BYTES || segmentBytes > MAX_SEGMENT_BYTES) {
      throw new IllegalArgumentException(
          "segmentBytes is %d; it must lie between %d and %d"
              .formatted(segmentBytes, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES));
    }
    if (firstSegmentBytes < MIN_SEGMENT_BYTES || firstSegmentBytes > segmentBytes) {
      throw new IllegalArgumentException(
          "firstSegmentBytes is %d; it must lie between %d and segmentBytes (%d)"
              .formatted(firstSegmentBytes, MIN_SEGMENT_BYTES, segmentBytes));
    }
    if (spareSegments < 0 || recentBytes < 0) {
      throw new IllegalArgumentException("spareSegments and recentBytes must not be negative");
    }
  }
}
