package io.kvorum.node.server.cluster.corruption;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.raft.MemberId;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// One computation of the state's hash, which the comparisons of several members may share. They
/// all compare at about the same time: after the cluster's start, and after a compaction.
///
/// No member gets the same computation twice. So a comparison that confirms a mismatch reads every
/// state again.
final class SharedHash {

  /// A finished hash is shared for this many times as long as it took. That of a small state is
  /// therefore hardly ever shared.
  private static final long LIFETIME_FACTOR = 10;

  final HashPoint point;
  final CompletableFuture<Outcome.Hashed> result = new CompletableFuture<>();

  private final long compactRevision;
  private final Set<MemberId> takers = new HashSet<>();
  private boolean isComputed;
  private long expiresNanos;

  SharedHash(HashPoint point, long compactRevision, MemberId firstTaker) {
    this.point = point;
    this.compactRevision = compactRevision;
    takers.add(firstTaker);
  }

  synchronized void computed(long beganNanos, long endedNanos) {
    isComputed = true;
    expiresNanos = endedNanos + LIFETIME_FACTOR * (endedNanos - beganNanos);
  }

  /// Whether a member may have this hash in place of a new one. It may not have it again.
  ///
  /// @param wanted the revision to hash, or 0 if any recent one will do
  /// @param compacted the current compact revision
  synchronized boolean tryClaim(MemberId member, long wanted, long compacted, long nowNanos) {
    return (wanted == 0 || wanted == point.revision())
        && compacted == compactRevision
        && !result.isCompletedExceptionally()
        && (!isComputed || nowNanos - expiresNanos < 0)
        && takers.add(member);
  }
}
