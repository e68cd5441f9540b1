package io.kvorum.node.core.replica;

import io.kvorum.node.core.raft.Leadership;

/// Notifications from a replica to the code that drives it.
public interface ReplicaEvents {
  void leadershipChanged(Leadership leadership);

  /// The members, or what they published, changed.
  void clusterChanged(Cluster cluster);

  /// The cluster knows this member, and this member has a quorum and knows the cluster's version:
  /// it can serve clients.
  void published();

  /// This member was removed from its cluster.
  void removed();
}
