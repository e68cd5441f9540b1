package io.kvorum.operator.cluster;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Step;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Counts the clusters that are in a rolling restart. The planner begins one only if there is room.
final class RolloutLimit {
  private final int most;
  private final Set<ResourceID> underWay = new HashSet<>();
  private boolean takenOver;

  RolloutLimit(int most) {
    this.most = most;
  }

  /// On the first call, counts the rolling restarts that the previous operator started.
  synchronized void takeOver(Supplier<Stream<ResourceID>> clusters) {
    if (!takenOver) {
      takenOver = true;
      clusters.get().forEach(underWay::add);
    }
  }

  /// The clusters that this one must wait for; empty if there is room.
  synchronized List<String> ahead(ResourceID cluster) {
    return underWay.contains(cluster) || underWay.size() < most
        ? List.of()
        : underWay.stream()
            .map(id -> "StoreCluster %s/%s".formatted(id.getNamespace().orElse(""), id.getName()))
            .sorted()
            .toList();
  }

  /// Counts the cluster if it is in a rolling restart after this step. A paused cluster does not
  /// count.
  ///
  /// @return false if the step would begin one, and another cluster has just taken the room
  synchronized boolean admit(ResourceID cluster, ClusterRecord before, Step step) {
    boolean begins =
        !before.rollsOut()
            && step instanceof Step.UpdateClusterState(ClusterRecord next, var _)
            && next.rollsOut();
    if (begins && !ahead(cluster).isEmpty()) {
      return false;
    }
    if (begins || (before.rollsOut() && !(step instanceof Step.Done))) {
      underWay.add(cluster);
    } else {
      underWay.remove(cluster);
    }
    return true;
  }

  synchronized void forget(ResourceID cluster) {
    underWay.remove(cluster);
  }
}
