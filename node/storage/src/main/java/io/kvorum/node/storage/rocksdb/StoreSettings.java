package io.kvorum.node.storage.rocksdb;

/// The store's off-heap memory limits, for cached file blocks and for unflushed data. While a flush
/// runs there may be twice the unflushed data.
///
/// @param blockCacheBytes the cache of file blocks, their indexes and filters included
/// @param unflushedBytes the amount of unflushed data that starts a flush
/// @param maxOpenFiles how many files the store keeps open
public record StoreSettings(long blockCacheBytes, long unflushedBytes, int maxOpenFiles) {

  private static final long MEBIBYTE = 1 << 20;
  private static final int DEFAULT_OPEN_FILES = 1_024;

  /// With these limits, a million keys of 256 bytes fit in a process of 500 MB.
  public static final StoreSettings DEFAULT = new StoreSettings(96 * MEBIBYTE, 48 * MEBIBYTE);

  /// Scales the limits down for a small heap, which implies a small machine or container.
  public static StoreSettings forHeap(long heapBytes) {
    return new StoreSettings(
        Math.clamp(heapBytes / 8 * 3, MEBIBYTE, DEFAULT.blockCacheBytes),
        Math.clamp(heapBytes / 16 * 3, MEBIBYTE, DEFAULT.unflushedBytes));
  }

  public StoreSettings(long blockCacheBytes, long unflushedBytes) {
    this(blockCacheBytes, unflushedBytes, DEFAULT_OPEN_FILES);
  }

  /// Returns a copy with another limit on open files.
  public StoreSettings withMaxOpenFiles(int files) {
    return new StoreSettings(blockCacheBytes, unflushedBytes, files);
  }

  public StoreSettings {
    if (blockCacheBytes < MEBIBYTE || unflushedBytes < MEBIBYTE) {
      throw new IllegalArgumentException(
          "block cache (%d) and unflushed data (%d) need a mebibyte each"
              .formatted(blockCacheBytes, unflushedBytes));
    }
  }
}
