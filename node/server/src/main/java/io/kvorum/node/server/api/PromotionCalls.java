package io.kvorum.node.server.api;

import io.kvorum.node.core.replica.Cluster;
import java.util.concurrent.CompletableFuture;

/// Asks the leader to promote a learner. Only the leader knows whether the learner has caught up.
public interface PromotionCalls {
  /// Fails with a [CallFailedException] when the leader refuses or can't be reached.
  CompletableFuture<Cluster> promote(long leaderId, long memberId);
}
