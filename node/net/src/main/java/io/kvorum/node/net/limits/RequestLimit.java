package io.kvorum.node.net.limits;

/// The largest request that a member with this heap can take. A larger entry could end it at every
/// start.
public record RequestLimit(long heapBytes) {
  /// An entry must fit in the queue to another member, or the log cannot be replicated.
  public static final long MAX_BYTES = 60 << 20;

  public static final long MIN_BYTES = 2 << 20;

  /// The heap that is not available for requests.
  private static final long OTHER_HEAP_BYTES = 48 << 20;

  /// How often a request may be in memory, from its receipt to the write of its last part.
  private static final int COPIES_ALONE = 6;

  /// Beside its own clients' requests, a member then receives, sends and applies those of others.
  private static final int COPIES_REPLICATED = 24;

  /// The limit in a container. The launcher gives the heap at least 30% of its memory.
  public static RequestLimit ofContainer(long memoryBytes) {
    return new RequestLimit(memoryBytes / 10 * 3);
  }

  /// The memory limit of a container whose member can replicate such a request.
  public static long containerBytesFor(long requestBytes) {
    return Math.ceilDiv(OTHER_HEAP_BYTES + COPIES_REPLICATED * requestBytes, 3) * 10;
  }

  /// For the only member of a cluster.
  public long aloneBytes() {
    return bytes(COPIES_ALONE);
  }

  public long replicatedBytes() {
    return bytes(COPIES_REPLICATED);
  }

  public long bytesAmong(int members) {
    return members > 1 ? replicatedBytes() : aloneBytes();
  }

  private long bytes(int copies) {
    return Math.clamp((heapBytes - OTHER_HEAP_BYTES) / copies, MIN_BYTES, MAX_BYTES);
  }
}
