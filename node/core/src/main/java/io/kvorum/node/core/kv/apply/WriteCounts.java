package io.kvorum.node.core.kv.apply;

/// The operations that one batch has applied, for the metrics.
public final class WriteCounts {
  long puts;
  long putBytes;
  long deletes;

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
