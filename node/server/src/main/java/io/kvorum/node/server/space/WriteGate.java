package io.kvorum.node.server.space;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Predicate;

/// Holds writes back until there is credit for them. A write needs any credit, not its full size,
/// and later writes pay off the debt. Any thread may call it.
///
/// The rate is that of the cluster, and the writes of all members use up the credit for it. Each
/// member also has credit for its own share of the rate, so that the others cannot starve it. Small
/// writes overtake large ones, so that a lock does not wait behind a bulk load.
final class WriteGate<T> {
  private static final int MAX_WAITING = 20_000;

  /// Unused credit lasts for this many refills.
  private static final int MAX_SAVED_REFILLS = 5;

  /// The cluster's debt lasts for at most this many refills.
  private static final int MAX_OWED_REFILLS = 600;

  private final long maxWaitingBytes;
  private final Predicate<T> isWanted;
  private final PriorityQueue<Waiting<T>> waiting =
      new PriorityQueue<>(
          Comparator.<Waiting<T>>comparingLong(Waiting::turn).thenComparingLong(Waiting::number));
  private long waitingBytes;
  private long arrivals;
  private long turn;

  private Allowance allowance = Allowance.UNLIMITED;
  private double clusterCredit;
  private double ownCredit;

  /// What has passed since the last refill.
  private long spentBytes;

  private record Waiting<T>(T write, long bytes, long turn, long number) {}

  /// What may be written until the next refill.
  ///
  /// @param maxBytes this member's limit, whatever the credit
  /// @param burstBytes what this member may write without credit
  /// @param pacedBytes the new credit of the cluster
  record Allowance(long maxBytes, long burstBytes, double pacedBytes, int members) {
    static final Allowance UNLIMITED = new Allowance(Long.MAX_VALUE, Long.MAX_VALUE, 0, 1);
  }

  enum Offer {
    PASSES,
    WAITS,
    TOO_MANY
  }

  /// @param isWanted whether the client of a write still waits
  WriteGate(long maxWaitingBytes, Predicate<T> isWanted) {
    this.maxWaitingBytes = maxWaitingBytes;
    this.isWanted = isWanted;
  }

  synchronized Offer offer(T write, long bytes) {
    if (waiting.isEmpty() && maybeSpend(bytes)) {
      return Offer.PASSES;
    }
    if (waiting.size() >= MAX_WAITING || waitingBytes >= maxWaitingBytes) {
      return Offer.TOO_MANY;
    }
    waiting.add(new Waiting<>(write, bytes, turn + bytes, arrivals++));
    waitingBytes += bytes;
    return Offer.WAITS;
  }

  /// Returns the writes that pass now.
  ///
  /// @param writtenBytes what the cluster has written since the last refill
  synchronized List<T> refill(Allowance next, long writtenBytes) {
    allowance = next;
    spentBytes = 0;
    double share = next.pacedBytes() / next.members();
    ownCredit = Math.min(ownCredit + share, MAX_SAVED_REFILLS * share);
    double debt = next.burstBytes() > 0 ? 0 : writtenBytes;
    clusterCredit =
        Math.clamp(
            clusterCredit + next.pacedBytes() - debt,
            -MAX_OWED_REFILLS * next.pacedBytes(),
            MAX_SAVED_REFILLS * next.pacedBytes());

    waiting.removeIf(one -> !isWanted.test(one.write()));
    var passing = new ArrayList<T>();
    while (!waiting.isEmpty() && maybeSpend(waiting.element().bytes())) {
      turn = waiting.element().turn();
      passing.add(waiting.remove().write());
    }
    waitingBytes = waiting.stream().mapToLong(Waiting::bytes).sum();
    return passing;
  }

  private boolean maybeSpend(long bytes) {
    boolean isCovered =
        spentBytes < allowance.burstBytes() || ownCredit > 0 || spentBytes < clusterCredit;
    if (!isCovered || spentBytes >= allowance.maxBytes()) {
      return false;
    }
    if (spentBytes >= allowance.burstBytes() && ownCredit > 0) {
      ownCredit -= bytes;
    }
    spentBytes += bytes;
    return true;
  }
}
