package io.kvorum.node.net.limits;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/// Remembers the largest entry that this process must take, but would not have admitted. It tries
/// anyway: the limit has a wide margin, and the quorum may depend on this member.
public final class OversizedEntries {
  private static final long MIB = 1 << 20;
  private static final AtomicLong LARGEST_MEBIBYTES = new AtomicLong();

  private OversizedEntries() {}

  /// Call it before the entry is in memory. It warns at once, because the kernel may kill the
  /// process.
  public static void expect(long bytes) {
    long mebibytes = Math.ceilDiv(bytes, MIB);
    if (LARGEST_MEBIBYTES.getAndAccumulate(mebibytes, Math::max) < mebibytes) {
      System.getLogger(OversizedEntries.class.getName())
          .log(System.Logger.Level.WARNING, advice().orElseThrow());
    }
  }

  /// Empty if there was no such entry.
  public static Optional<String> advice() {
    long mebibytes = LARGEST_MEBIBYTES.get();
    return mebibytes == 0
        ? Optional.empty()
        : Optional.of(
            "a log entry of %d MiB was admitted with more memory than this member has; a memory limit of %dMi is enough for it"
                .formatted(
                    mebibytes, Math.ceilDiv(RequestLimit.containerBytesFor(mebibytes * MIB), MIB)));
  }
}
