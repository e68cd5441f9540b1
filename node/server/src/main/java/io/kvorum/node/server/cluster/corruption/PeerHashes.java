package io.kvorum.node.server.cluster.corruption;

import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.HashScope;
import io.kvorum.node.core.raft.MemberId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Asks other members for the hash of their states.
public interface PeerHashes {
  /// Fails exceptionally when the member can't be reached or has no such revision.
  CompletableFuture<Outcome.Hashed> of(
      MemberId member, HashPoint point, HashScope scope, Duration timeout);
}
