package io.kvorum.node.net.limits;

/// The one division of a member's heap. Its parts fit even if all are full at once. All sizes are
/// in bytes.
public record HeapBudget(long heapBytes) {
  /// The classes, tables and connections of an idle member.
  private static final long IDLE_BYTES = 12 << 20;

  /// With the young generation. The clients' pool is half of the rest.
  private static final long OWN_BYTES = 46 << 20;

  /// Entries, the write to the store, events, responses, and responses that wait for their loop.
  private static final int APPLY_PARTS = 5;

  private static final int RAFT_PARTS = 3;

  public static final HeapBudget OF_PROCESS = new HeapBudget(Runtime.getRuntime().maxMemory());

  /// @throws IllegalArgumentException if the parts do not fit
  public HeapBudget(long heapBytes) {
    this.heapBytes = heapBytes;
    if (applyBytes() <= 0 || fixedBytes() + raftBytes() + APPLY_PARTS * applyBytes() > heapBytes) {
      throw new IllegalArgumentException("a heap of " + heapBytes + " bytes cannot be divided");
    }
  }

  /// The clients' pool. It holds the four copies of a request of the smallest limit.
  public long clientBytes() {
    return Math.max(
        (heapBytes - OWN_BYTES) / 2, Math.min(4 * RequestLimit.MIN_BYTES, heapBytes / 3));
  }

  /// How far small work may overrun a pool, because it never waits.
  public static long withOverrun(long poolBytes) {
    return poolBytes + Math.min(poolBytes / 3, Long.MAX_VALUE - poolBytes);
  }

  /// Users, roles and permissions.
  public long accountBytes() {
    return heapBytes / 8;
  }

  /// The entries that are proposed or replicated, and not yet applied.
  public long raftBytes() {
    return Math.min(RAFT_PARTS * applyBytes(), heapBytes / 8);
  }

  /// Each of the parts of applying. What exceeds one is done in several steps, or read later.
  public long applyBytes() {
    return (heapBytes - fixedBytes()) / (APPLY_PARTS + RAFT_PARTS);
  }

  private long fixedBytes() {
    return Math.min(IDLE_BYTES, heapBytes / 4) + withOverrun(clientBytes()) + accountBytes();
  }
}
