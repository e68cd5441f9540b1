package io.kvorum.node.server.cluster.revisionclock;

import io.kvorum.node.core.raft.MemberId;
import java.util.concurrent.CompletableFuture;

/// Asks other members for their time.
public interface PeerClocks {
  /// Completes on the Raft loop; exceptionally when the member can't be reached.
  CompletableFuture<Long> unixMillisOf(MemberId member);
}
