package io.kvorum.node.net.limits;

import java.util.stream.Stream;

/// The one division of a member's heap. Whatever holds much of it takes its limit from here, and
/// has a row in [Holder]. All sizes are in bytes.
///
/// The clients' pool is the only holder that yields. It may take half of the heap, because the
/// others are rarely full at once. If they are, the heap is nearly full, and the pool shrinks: open
/// calls keep a third of it, and large work runs one piece at a time. Its row is that third, so the
/// sum covers neither that piece nor leases and watchers, which do not yield.
public record HeapBudget(long heapBytes) {
  /// The smallest memory limit with which members are tested under overload. The manual names it
  /// too.
  public static final long MIN_MEMORY_MEGABYTES = 256;

  /// The classes, tables and connections of an idle member.
  private static final long IDLE_BYTES = 12 << 20;

  /// With the young generation. The clients' pool is half of the rest.
  private static final long OWN_BYTES = 46 << 20;

  /// Entries, the write to the store, events, and the responses that are not in the clients' pool.
  private static final int APPLY_PARTS = 4;

  private static final int RAFT_PARTS = 3;

  /// This limit on a part of applying lets the rows fit in the heap of a member with 256Mi.
  private static final int MIN_HEAP_PER_APPLY_PART = 29;

  private static final long TOKEN_BYTES = 300;

  /// An idle TLS connection, and a generous estimate for an open call.
  private static final long CONNECTION_BYTES = 32 << 10;

  /// The index of a log in memory takes one byte for this many on disk.
  private static final long LOG_BYTES_PER_INDEX_BYTE = 640;

  /// The whole heap of this JVM. A member takes its budget from its `Machine` instead.
  public static HeapBudget ofProcess() {
    return new HeapBudget(Runtime.getRuntime().maxMemory());
  }

  /// The rows of the budget.
  enum Holder {
    IDLE_MEMBER,
    CLIENTS,
    PEERS,
    ACCOUNTS,
    TOKENS,
    RAFT,
    RAFT_CACHE,
    LOG_INDEX,
    APPLY,
    LOG_LINES,
    COLLECTOR
  }

  /// The most that a holder has when the heap is nearly full.
  ///
  /// @param requestBytes the largest request that the member replicates
  long bytesOf(Holder holder, long requestBytes) {
    return switch (holder) {
      case IDLE_MEMBER -> IDLE_BYTES;
      case CLIENTS -> whenHeapIsFull(clientBytes());
      case PEERS -> peerBytes(requestBytes);
      case ACCOUNTS -> accountBytes();
      case TOKENS -> maxTokens() * TOKEN_BYTES;
      case RAFT -> raftBytes();
      case RAFT_CACHE -> raftCacheBytes();
      case LOG_INDEX -> maxLogBytes() / LOG_BYTES_PER_INDEX_BYTE;
      case APPLY -> APPLY_PARTS * applyBytes();
      case LOG_LINES -> logLineBytes();
      case COLLECTOR -> collectorBytes();
    };
  }

  /// How far the sum of the rows exceeds the heap; 0 if all fit at once.
  ///
  /// @param requestBytes the largest request that the member replicates
  public long shortfallBytes(long requestBytes) {
    long sum = Stream.of(Holder.values()).mapToLong(each -> bytesOf(each, requestBytes)).sum();
    return Math.max(0, sum - heapBytes);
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

  /// How much of a pool the open calls may keep while the heap is nearly full.
  public static long whenHeapIsFull(long poolBytes) {
    return poolBytes / 3;
  }

  /// The limit for the connections of a port, and for the open calls of one connection. Their pool
  /// counts what they hold.
  public int maxConnections() {
    return (int) Math.min(Integer.MAX_VALUE, heapBytes / CONNECTION_BYTES);
  }

  /// The peer port's pool. It holds the four copies of a request.
  public long peerBytes(long requestBytes) {
    return Math.max(heapBytes / 8, 4 * requestBytes);
  }

  /// The open calls of one peer connection. Those of eight members fit in the peer port's pool.
  public int maxPeerCalls() {
    return Math.min(1_000, maxConnections() / 8);
  }

  /// Users, roles and permissions.
  public long accountBytes() {
    return heapBytes / 8;
  }

  public long maxTokens() {
    return Math.min(heapBytes >> 12, 200_000);
  }

  /// The entries that are proposed or replicated, and not yet applied.
  public long raftBytes() {
    return Math.min(RAFT_PARTS * applyBytes(), heapBytes / 8);
  }

  /// The synced entries that stay in memory for slow followers.
  public long raftCacheBytes() {
    return Math.min(heapBytes / 64, 4 << 20);
  }

  /// The longest log on disk. Its index takes a twentieth of the heap.
  public long maxLogBytes() {
    return heapBytes / 20 * LOG_BYTES_PER_INDEX_BYTE;
  }

  /// Each of the parts of applying. What exceeds one is done in several steps, or read later.
  ///
  /// Raft and applying get no more than an overrun pool and full accounts leave, so a flood of
  /// writes alone does not fill the heap.
  public long applyBytes() {
    long usable = heapBytes - Math.min(IDLE_BYTES, heapBytes / 4);
    long left = usable - withOverrun(clientBytes()) - accountBytes();
    return Math.min(left / (APPLY_PARTS + RAFT_PARTS), usable / MIN_HEAP_PER_APPLY_PART);
  }

  /// The lines that wait for an output of the log, with those of the audit log.
  public long logLineBytes() {
    return Math.min(heapBytes / 64, 5 << 20);
  }

  /// What the collector needs to work. The heap is nearly full if less is free.
  public long collectorBytes() {
    return heapBytes / 8;
  }
}
