package io.kvorum.node.server.pipeline.space;

/// Estimates the disk space that a deletion takes until the next compaction.
///
/// A deletion writes each key to LIVE, VERSIONS and LEASE_KEYS. These are sorted by key, so they
/// compress alike. It also writes the key to HISTORY, where neighbors share much less of a prefix.
///
/// @param sortedBytes the most that all current keys take in one space that is sorted by key
/// @param historyBytes the most that they take in HISTORY
record DeletionCost(long sortedBytes, long historyBytes) {
  static final DeletionCost NONE = new DeletionCost(0, 0);

  private static final int SORTED_SPACES = 3;

  /// @param keyBytes the size of the current keys, before compression
  /// @param liveBytes the disk space of LIVE
  /// @param storeBytes the disk space of all spaces
  static DeletionCost of(long keyBytes, long liveBytes, long storeBytes) {
    return new DeletionCost(Math.min(keyBytes, liveBytes), Math.min(keyBytes, storeBytes));
  }

  long ofAllKeys() {
    return SORTED_SPACES * sortedBytes + historyBytes;
  }

  /// @param liveBytes the disk space of the range in LIVE
  long ofRange(long liveBytes) {
    return (long) (ofAllKeys() * Math.min(1, (double) liveBytes / Math.max(1, sortedBytes)));
  }
}
