package io.kvorum.operator.model;

/// Sizes for messages, in Kubernetes' units.
public final class ByteSizes {
  private ByteSizes() {}

  /// The size in Gi if that is exact. Otherwise it is rounded up to Mi, or to Ki if it is small.
  public static String text(long bytes) {
    if (bytes > 0 && bytes % (1L << 30) == 0) {
      return (bytes >> 30) + "Gi";
    }
    return bytes >= 1L << 20
        ? Math.ceilDiv(bytes, 1L << 20) + "Mi"
        : Math.ceilDiv(bytes, 1L << 10) + "Ki";
  }

  /// Rounds up by at most a sixteenth, so that a message does not change with every write.
  public static String about(long bytes) {
    long step = Math.max(1, Long.highestOneBit(bytes) / 16);
    return "about " + text(Math.ceilDiv(bytes, step) * step);
  }
}
