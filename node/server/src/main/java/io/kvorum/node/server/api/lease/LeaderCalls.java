package io.kvorum.node.server.api.lease;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The lease calls that a follower forwards to the leader.
public interface LeaderCalls {
  /// Renews a lease; fails exceptionally when the leader can't be reached or does not lead.
  CompletableFuture<Long> renew(long leaderId, long leaseId);

  /// Returns the new TTL of each lease. Where it is 0 or missing, [#renew] has the answer.
  CompletableFuture<List<Long>> renewBatch(long leaderId, List<Long> leaseIds);

  CompletableFuture<TimeToLive> timeToLive(long leaderId, long leaseId);

  /// A lease's remaining and granted TTL.
  ///
  /// @param leftSeconds -1 if there is no such lease
  record TimeToLive(long leftSeconds, long grantedSeconds) {
    public static final TimeToLive NONE = new TimeToLive(-1, 0);
  }
}
