package io.kvorum.node.core.raft;

import java.util.ArrayDeque;

/// The size of a leader's proposals that are not yet both committed and on its disk. They must stay
/// in memory, so their total is bounded.
final class UnsettledProposals {
  private record Batch(long last, long bytes) {}

  private final long maxBytes;
  private final ArrayDeque<Batch> batches = new ArrayDeque<>();
  private long bytes;

  UnsettledProposals(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// Whether this many more bytes fit. A single batch always fits, however large it is.
  boolean canTake(long more) {
    return bytes == 0 || bytes + more <= maxBytes;
  }

  void add(long last, long size) {
    batches.add(new Batch(last, size));
    bytes += size;
  }

  /// Everything up to this index is committed and on disk.
  void settle(long index) {
    while (!batches.isEmpty() && batches.element().last <= index) {
      bytes -= batches.remove().bytes;
    }
  }
}
