package io.kvorum.node.server.pipeline.scheduling;

import java.util.Comparator;
import java.util.List;

/// Shares out the rate at which the store may grow. Each flow has a leaky bucket: a write adds to
/// its debt, and each tick pays off all debts in equal parts. So a flow waits only for its own
/// writes, and gets what the others do not use.
///
/// The rate is that of the cluster. A member always has an equal share of it, and also takes what
/// the other members leave. `docs/develop/write-pacing.md` has an example.
final class WritePacer {
  /// All buckets together hold the rate of this many ticks. Unused rate lasts as long.
  private static final int BUCKET_TICKS = 3;

  /// The cluster's debt lasts for at most this many ticks. A snapshot looks like one huge write.
  private static final int MAX_OWED_TICKS = 600;

  /// Deletions raise a debt to at most the rate of this many ticks. They do not wait, so a million
  /// of them would stop their owner's puts for minutes.
  private static final int MAX_DELETION_TICKS = 10;

  /// Beyond this debt of all flows, a large write must be paid for in advance.
  private static final long MAX_DEBT_BYTES = 2 << 20;

  private Allowance allowance = Allowance.UNLIMITED;
  private long burstBytes = Long.MAX_VALUE;
  private double bucketBytes;
  private double debtBytes;

  /// What the cluster has left of its rate; negative if it has exceeded it.
  private double spareBytes;

  /// The estimates of the writes in flight, which the store's size does not show yet.
  private long unsettledBytes;

  /// Since the last tick: what was charged in all and for small writes, and what was stored.
  private long chargedBytes;

  private long chargedSmallBytes;
  private long settledBytes;

  /// One flow's debt. It is negative while the flow saves for a write.
  static final class Bucket {
    private double owedBytes;

    /// The size of the flow's next write.
    long wantedBytes;

    boolean isEmpty() {
      return owedBytes <= 0;
    }

    boolean hasSavings() {
      return owedBytes < 0;
    }

    private double neededBytes() {
      return owedBytes + wantedBytes;
    }
  }

  long burstBytes() {
    return burstBytes;
  }

  boolean allows(Bucket bucket, WriteCost cost) {
    long bytes = cost.storedBytes();
    boolean isSmall = cost.kind() == WriteCost.Kind.SMALL;
    if (bytes > 0 && (isSmall ? chargedSmallBytes : chargedBytes) >= allowance.maxBytes()) {
      return false;
    }
    long lacking = bytes - burstBytes;
    double room = bucketBytes - bucket.owedBytes;
    // The size of a request has a limit, but that of the values that it copies has none.
    boolean mayBorrow = isSmall || debtBytes + lacking - cost.entryBytes() <= MAX_DEBT_BYTES;
    return lacking <= Math.max(0, room) || (room >= 0 && mayBorrow);
  }

  /// Charges a write's estimate, and returns the part that the burst does not cover.
  long charge(Bucket bucket, WriteCost cost) {
    unsettledBytes += cost.storedBytes();
    chargedBytes += cost.storedBytes();
    chargedSmallBytes += cost.kind() == WriteCost.Kind.SMALL ? cost.storedBytes() : 0;
    return spend(bucket, cost.storedBytes());
  }

  /// Replaces a write's estimate by what it has stored.
  ///
  /// @param borrowedBytes the result of [#charge]
  void settle(
      Bucket bucket, WriteCost cost, long borrowedBytes, long storedBytes, long copiedBytes) {
    unsettledBytes -= cost.storedBytes();
    settledBytes += storedBytes;
    long excess = storedBytes - cost.storedBytes();
    // Beyond the copied values, a large excess comes from deletions, also in a transaction that
    // puts.
    if (excess > 0) {
      double room = Math.max(0, MAX_DELETION_TICKS * allowance.pacedBytes() - bucket.owedBytes);
      long most = (long) (room + burstBytes + cost.storedBytes() + copiedBytes);
      var _ = spend(bucket, Math.min(excess, most));
    } else {
      owe(bucket, -Math.clamp(bucket.owedBytes, 0, (double) Math.min(borrowedBytes, -excess)));
    }
  }

  private long spend(Bucket bucket, long bytes) {
    long borrowed = Math.max(0, bytes - burstBytes);
    burstBytes -= bytes - borrowed;
    owe(bucket, (double) borrowed);
    return borrowed;
  }

  private void owe(Bucket bucket, double bytes) {
    debtBytes += Math.max(0, bucket.owedBytes + bytes) - Math.max(0, bucket.owedBytes);
    bucket.owedBytes += bytes;
  }

  /// @param writtenBytes what all members have stored since the last tick
  void tick(Allowance next, long writtenBytes, List<Bucket> buckets) {
    double rate = next.pacedBytes();
    allowance = next;
    burstBytes = Math.max(0, next.burstBytes() - unsettledBytes);
    bucketBytes = BUCKET_TICKS * rate / Math.max(1, buckets.size());
    spareBytes += rate - (next.burstBytes() > 0 ? 0 : writtenBytes - settledBytes);
    spareBytes -= payOff(buckets, Math.max(spareBytes, rate / next.members()));
    spareBytes = Math.clamp(spareBytes, -MAX_OWED_TICKS * rate, BUCKET_TICKS * rate);
    chargedBytes = 0;
    chargedSmallBytes = 0;
    settledBytes = 0;
  }

  /// Divides bytes by max-min fairness, and returns how many were needed.
  private double payOff(List<Bucket> buckets, double bytes) {
    double left = bytes;
    int unpaid = buckets.size();
    for (Bucket bucket :
        buckets.stream().sorted(Comparator.comparingDouble(Bucket::neededBytes)).toList()) {
      double part = Math.clamp(bucket.neededBytes(), 0, left / unpaid--);
      owe(bucket, -part);
      left -= part;
    }
    return bytes - left;
  }
}
