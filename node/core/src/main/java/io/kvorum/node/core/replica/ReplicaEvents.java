package io.kvorum.node.core.replica;

import io.kvorum.node.core.health.DrainAction;
import io.kvorum.node.core.health.HealthState;
import io.kvorum.node.core.raft.Leadership;

/// Notifications from a replica to the code that drives it.
public interface ReplicaEvents {
  void leadershipChanged(Leadership leadership);

  /// The members, or what they published, changed.
  void clusterChanged(Cluster cluster);

  /// The cluster knows this member, and this member has a quorum and knows the cluster's version:
  /// it can serve clients.
  void published();

  /// The step, its evidence or the need for a quorum confirmation changed. A member starts with
  /// [HealthState#HEALTHY]. The replica hands over the leadership itself.
  default void healthChanged(HealthState healthState) {}

  /// This member is failing, and must do this to its clients.
  default void drain(DrainAction action) {}

  /// This member was removed from its cluster.
  void removed();
}
