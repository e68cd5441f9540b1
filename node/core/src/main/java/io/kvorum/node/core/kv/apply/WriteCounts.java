package io.kvorum.node.core.kv.apply;

/// The operations that one batch has applied, for the metrics and the pacing.

public final class WriteCounts {
  long puts;
  long putBytes;
  long deletes;
  long[] storedBytes = {};
  long[] copiedBytes = {};
  long copiedByEntry;

  /// What the entry at this position in the batch has added to the history.
  public long storedBytes(int position) {
    return storedBytes[position];
  }

  /// The part of [#storedBytes] that is values kept by `ignore_value`.
  public long copiedBytes(int position) {
    return copiedBytes[position];
  }

  public long puts() {
    return puts;
  }

  /// The size of the keys and values in the puts.
  public long putBytes() {
    return putBytes;
  }

  /// A deletion of a range counts once. The keys of revoked leases are not included.
  public long deletes() {
    return deletes;
  }
}
