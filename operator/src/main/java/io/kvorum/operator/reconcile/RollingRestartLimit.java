package io.kvorum.operator.reconcile;

import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.observe.StatusMapper;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.Step;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Limits how many clusters are in a rolling restart at once, so that a bad version shows up before
/// it reaches all of them. Repairs are not limited.
final class RollingRestartLimit {

  private final int most;
  private final Set<ResourceID> underWay = new HashSet<>();
  private boolean takenOver;

  RollingRestartLimit(int most) {
    this.most = most;
  }

  /// On the first call, counts the rolling restarts that the previous operator started.
  synchronized void takeOver(Supplier<Stream<StoreCluster>> clusters) {
    if (!takenOver) {
      takenOver = true;
      clusters
          .get()
          .filter(cluster -> isRenewal(StatusMapper.clusterRecord(cluster.getStatus()).operation()))
          .forEach(cluster -> underWay.add(ResourceID.fromResource(cluster)));
    }
  }

  /// Returns the step, or a wait if it would exceed the limit. A paused cluster does not count.
  synchronized Step admit(ResourceID cluster, ClusterRecord clusterRecord, Step step) {
    boolean goesOn = isRenewal(clusterRecord.operation()) && !(step instanceof Step.Done);
    boolean begins =
        !goesOn
            && step instanceof Step.SaveClusterRecord(ClusterRecord next, var _)
            && isRenewal(next.operation());
    if (begins && !underWay.contains(cluster) && underWay.size() >= most) {
      return new Step.Wait(
          ("waiting for the rolling restart of %s to finish; if that cluster is stuck,"
                  + " fix it or set its spec.paused to true")
              .formatted(names()));
    }
    if (goesOn || begins) {
      underWay.add(cluster);
    } else {
      underWay.remove(cluster);
    }
    return step;
  }

  private String names() {
    return underWay.stream()
        .map(id -> "StoreCluster %s/%s".formatted(id.getNamespace().orElse(""), id.getName()))
        .sorted()
        .collect(Collectors.joining(" or "));
  }

  synchronized void forget(ResourceID cluster) {
    underWay.remove(cluster);
  }

  private static boolean isRenewal(ClusterRecord.@Nullable Operation operation) {
    return operation != null && operation.kind() == ClusterRecord.Kind.UPDATE_MEMBER;
  }
}
