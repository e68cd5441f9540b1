package io.kvorum.node.storage.rocksdb;

import io.kvorum.node.core.disk.DiskBudget.Disk;
import io.kvorum.node.storage.disk.DiskReserve;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/// The store's off-heap memory limits, for cached file blocks and for unflushed data. While a flush
/// runs there may be twice the unflushed data.
///
/// @param blockCacheBytes the cache of file blocks, their indexes and filters included
/// @param unflushedBytes the amount of unflushed data that starts a flush
/// @param maxOpenFiles how many files the store keeps open
/// @param beforeWriting told the size of files before they are written, to make room on a full disk
/// @param awaitRoom pauses after a write has found the disk full, and tells whether to try again
public record StoreSettings(
    long blockCacheBytes,
    long unflushedBytes,
    int maxOpenFiles,
    LongConsumer beforeWriting,
    BooleanSupplier awaitRoom) {

  private static final long MEBIBYTE = 1 << 20;
  private static final int DEFAULT_OPEN_FILES = 1_024;

  /// With these limits, a million keys of 256 bytes fit in a process of 500 MB.
  public static final StoreSettings DEFAULT = new StoreSettings(96 * MEBIBYTE, 48 * MEBIBYTE);

  /// The launcher gives the heap a third of the machine's or container's memory.
  private static final int MEMORY_PER_HEAP = 3;

  /// The memory for which [#DEFAULT] is meant. A process takes no more unless it is reserved.
  private static final long DEFAULT_MEMORY_BYTES = 1_024 * MEBIBYTE;

  /// A member needs about this much anyway, so smaller caches would only make it slow.
  private static final long MIN_REQUEST_BYTES = 256 * MEBIBYTE;

  /// Larger flushes are compacted less often, but a restart has more to apply.
  private static final long MAX_UNFLUSHED_BYTES = 192 * MEBIBYTE;

  /// Sizes the limits by the memory that is reserved for a member. A cache fills up and stays full,
  /// so it follows the request. The heap is for peaks, and follows the limit.
  ///
  /// @param requestBytes the reserved memory; 0 if unknown
  public static StoreSettings forMember(long requestBytes, long heapBytes) {
    if (requestBytes == 0) {
      return forHeap(heapBytes);
    }
    return forMemory(Math.max(requestBytes, memory(heapBytes, MIN_REQUEST_BYTES)));
  }

  /// Scales the limits down for a small heap, which implies a small machine or container.
  public static StoreSettings forHeap(long heapBytes) {
    return forMemory(memory(heapBytes, DEFAULT_MEMORY_BYTES));
  }

  private static long memory(long heapBytes, long maxBytes) {
    return heapBytes >= maxBytes / MEMORY_PER_HEAP ? maxBytes : heapBytes * MEMORY_PER_HEAP;
  }

  /// The block cache also gets a quarter of the memory beyond the default. Heap and network buffers
  /// may take the most at a peak, and the kernel caches files in the rest.
  private static StoreSettings forMemory(long bytes) {
    long base = Math.min(bytes, DEFAULT_MEMORY_BYTES);
    // The JVM's own needs weigh more in a small process.
    long cached = Math.clamp(2 * (base - MIN_REQUEST_BYTES), base / 2, base);
    return new StoreSettings(
        Math.max(MEBIBYTE, cached / 32 * 3) + (bytes - base) / 4,
        Math.clamp((cached + bytes - base) / 64 * 3, MEBIBYTE, MAX_UNFLUSHED_BYTES));
  }

  public StoreSettings(long blockCacheBytes, long unflushedBytes) {
    this(blockCacheBytes, unflushedBytes, DEFAULT_OPEN_FILES, _ -> {}, () -> false);
  }

  /// The state machine's cache of recently written keys. It comes on top of the block cache.
  public int recentBytes() {
    return (int) (Math.min(blockCacheBytes, DEFAULT.blockCacheBytes) / 2);
  }

  /// Returns a copy with another limit on open files.
  public StoreSettings withMaxOpenFiles(int files) {
    return new StoreSettings(blockCacheBytes, unflushedBytes, files, beforeWriting, awaitRoom);
  }

  /// Returns a copy for a member's disk.
  public StoreSettings onDisk(Disk disk, DiskReserve reserve) {
    long unflushed = Math.clamp(disk.fileBytes(), MEBIBYTE, unflushedBytes);
    return new StoreSettings(
        blockCacheBytes, unflushed, maxOpenFiles, reserve::makeRoomFor, reserve::awaitRoom);
  }

  public StoreSettings {
    if (blockCacheBytes < MEBIBYTE || unflushedBytes < MEBIBYTE) {
      throw new IllegalArgumentException(
          "block cache (%d) and unflushed data (%d) need a mebibyte each"
              .formatted(blockCacheBytes, unflushedBytes));
    }
  }
}
