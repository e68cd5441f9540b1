package io.kvorum.node.server.cluster.corruption;

import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.HashScope;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Decides when a member compares its state with the other members', and how much of it. Confined
/// to the Raft loop.
///
/// A full comparison reads the whole state. A partial one reads what was written since the members
/// last agreed, and a slice of the older versions. The slices rotate, and grow with the pause. So
/// they cover the state in the time that a full comparison would have to wait.
final class ComparisonSchedule {

  /// An upper bound for the cost of hashing, on every member. With 1 kB values it costs a fifth of
  /// this.
  private static final long NANOS_PER_BYTE = 100;

  /// The pause between automatic comparisons, as a multiple of their cost. With three members, each
  /// spends about 1% of a core.
  private static final long PAUSE_FACTOR = 100;

  /// The longest wait for the first comparison. By then a restarted member's clients are back.
  private static final long MAX_FIRST_DELAY_NANOS = 10_000_000_000L;

  private static final long NEVER_COMPARED = Long.MIN_VALUE;

  private final NodeConfig.Comparisons when;

  /// When the last comparison ended, or when this member started.
  private long endedNanos;

  /// The same for full comparisons alone. Partial ones must not put off one that is asked for.
  private long fullEndedNanos;

  private long maxDelayNanos = MAX_FIRST_DELAY_NANOS;

  /// The compact revision at the last conclusive comparison.
  private long comparedAt = NEVER_COMPARED;

  /// Null before the members have agreed, and since they differ.
  private @Nullable Agreement agreement;

  private record Agreement(Outcome.Hashed hash, long writtenBytes) {}

  ComparisonSchedule(NodeConfig.Comparisons when, long nowNanos) {
    this.when = when;
    this.endedNanos = nowNanos;
    this.fullEndedNanos = nowNanos;
  }

  /// Whether a full comparison is due.
  ///
  /// @param accused whether another member has reported this one as corrupt
  /// @param compactRevision the current compact revision
  /// @param bytes the size of the state
  boolean isDue(long nowNanos, boolean accused, long compactRevision, long bytes) {
    long rested = nowNanos - fullEndedNanos;
    long cost = bytes * NANOS_PER_BYTE;
    long interval = when.interval().toNanos();
    return (accused && rested >= cost)
        || (interval > 0 && rested >= interval)
        || (isWanted(compactRevision)
            && nowNanos - endedNanos >= Math.min(PAUSE_FACTOR * cost, maxDelayNanos));
  }

  /// The scope of a partial comparison, if one is due.
  ///
  /// @param writtenBytes the size of all versions ever written
  Optional<HashScope> duePart(long nowNanos, long compactRevision, long writtenBytes) {
    if (agreement == null || !isWanted(compactRevision)) {
      return Optional.empty();
    }
    long affordableBytes = (nowNanos - endedNanos) / (PAUSE_FACTOR * NANOS_PER_BYTE);
    long changedBytes = writtenBytes - agreement.writtenBytes();
    // The changes lengthen the rotation. A slice that did not make up for them might never end it.
    long sliceBytes = affordableBytes + changedBytes;
    Outcome.Hashed last = agreement.hash();
    return changedBytes <= affordableBytes
        ? Optional.of(new HashScope(last.hashedRevision() + 1, last.nextSlice(), sliceBytes))
        : Optional.empty();
  }

  private boolean isWanted(long compactRevision) {
    return when.byItself() && compactRevision != comparedAt;
  }

  /// Notes the hashes of a full or partial comparison.
  void found(HashAgreement result, Outcome.Hashed own, long writtenBytes) {
    if (result.isMismatch()) {
      agreement = null;
    } else if (result instanceof HashAgreement.Agreed) {
      agreement = new Agreement(own, writtenBytes);
    }
  }

  /// @param compactRevision the compact revision before the comparison
  void ended(long nowNanos, HashAgreement result, long compactRevision) {
    fullEndedNanos = nowNanos;
    rest(nowNanos, result, compactRevision);
  }

  /// After a mismatch, a full comparison is due at once.
  void partEnded(long nowNanos, HashAgreement result, long compactRevision) {
    rest(nowNanos, result, compactRevision);
    if (result.isMismatch()) {
      comparedAt = NEVER_COMPARED;
      maxDelayNanos = 0;
    }
  }

  private void rest(long nowNanos, HashAgreement result, long compactRevision) {
    endedNanos = nowNanos;
    maxDelayNanos = Long.MAX_VALUE;
    if (!(result instanceof HashAgreement.Unknown)) {
      comparedAt = compactRevision;
    }
  }
}
