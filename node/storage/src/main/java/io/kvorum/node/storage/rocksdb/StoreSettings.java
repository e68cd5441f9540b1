package io.kvorum.node.storage.rocksdb;

/// How much memory the store may take outside the heap: blocks of files it has read, and data it
/// has not yet flushed. While a flush runs there may be twice the unflushed data.
///
/// @param blockCacheBytes the cache of file blocks, their indexes and filters included
/// @param unflushedBytes when so much is unflushed, a flush starts
/// @param maxOpenFiles how many files the store keeps open
public record StoreSettings(long blockCacheBytes, long unflushedBytes, int maxOpenFiles) {

  private static final long MEBIBYTE = 1 << 20;
  private static final int DEFAULT_OPEN_FILES = 1_024;

  /// A million keys of 256 bytes fit a process of 500 MB with it.
  public static final StoreSettings DEFAULT = new StoreSettings(96 * MEBIBYTE, 48 * MEBIBYTE);

  /// Less where the heap is small, because machine or container are.
  public static StoreSettings beside(long heapBytes) {
    return new StoreSettings(
        Math.clamp(heapBytes / 8 * 3, MEBIBYTE, DEFAULT.blockCacheBytes),
        Math.clamp(heapBytes / 16 * 3, MEBIBYTE, DEFAULT.unflushedBytes));
  }

  public StoreSettings(long blockCacheBytes, long unflushedBytes) {
    this(blockCacheBytes, unflushedBytes, DEFAULT_OPEN_FILES);
  }

  /// The same with another limit on open files.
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
