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

/// The clusters whose members are being renewed: only so many at a time, so that what is wrong with
/// a new version shows before all have it. Repairs do not ask.
final class RollingRestartLimit {

  private final int most;
  private final Set<ResourceID> underWay = new HashSet<>();
  private boolean takenOver;

  RollingRestartLimit(int most) {
    this.most = most;
  }

  /// Counts what the operator before this one began, at the first call.
  synchronized void takeOver(Supplier<Stream<StoreCluster>> clusters) {
    if (!takenOver) {
      takenOver = true;
      clusters
          .get()
          .filter(cluster -> isRenewal(StatusMapper.clusterRecord(cluster.getStatus()).operation()))
          .forEach(cluster -> underWay.add(ResourceID.fromResource(cluster)));
    }
  }

  /// The step, or a wait if it would begin one too many. A paused cluster holds up nobody.
  synchronized Step admit(ResourceID cluster, ClusterRecord clusterRecord, Step step) {
    boolean goesOn = isRenewal(clusterRecord.operation()) && !(step instanceof Step.Done);
    boolean begins =
        !goesOn
            && step instanceof Step.SaveClusterRecord(ClusterRecord next, var _)
            && isRenewal(next.operation());
    if (begins && !underWay.contains(cluster) && underWay.size() >= most) {
      return new Step.Wait(
          ("waiting for the rolling restart of %s to finish; if that cluster is stuck," + " fix it or set its spec.paused to true")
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
