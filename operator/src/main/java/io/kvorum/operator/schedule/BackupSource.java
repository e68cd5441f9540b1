package io.kvorum.operator.schedule;

import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.PodPolicy;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A cluster as a source of backups.
///
/// @param clusterId empty while it is unknown
/// @param members the healthy voters
/// @param hasDeltas false for upstream etcd
/// @param obstacle why no backup can start; null if one can
public record BackupSource(
    String clusterId, List<String> members, boolean hasDeltas, @Nullable Finding obstacle) {

  /// Reads a cluster's status. A cluster that refuses writes can still be saved.
  public static BackupSource of(String name, @Nullable StoreCluster cluster, PodPolicy policy) {
    if (cluster == null || cluster.isMarkedForDeletion()) {
      String message =
          "StoreCluster %s does not exist; create it, or correct spec.clusterRef".formatted(name);
      return new BackupSource("", List.of(), true, new Finding("NoSuchCluster", message));
    }
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    List<String> members =
        Objects.requireNonNullElse(status.members(), List.<MemberStatus>of()).stream()
            .filter(each -> Boolean.TRUE.equals(each.healthy()))
            .filter(each -> "Leader".equals(each.role()) || "Voter".equals(each.role()))
            .map(each -> Objects.requireNonNull(each.name()))
            .toList();
    ClusterSettings settings = ClusterSettings.of(cluster).under(policy);
    return new BackupSource(
        Objects.requireNonNullElse(status.clusterID(), ""),
        members,
        !settings.upstreamEtcd(),
        obstacle(settings, status, members));
  }

  private static @Nullable Finding obstacle(
      ClusterSettings settings, StoreClusterStatus status, List<String> members) {
    String cluster = "StoreCluster " + settings.naming().cluster();
    if (settings.replicas() == 0) {
      return new Finding("ClusterHibernated", cluster + " has no members; scale it up");
    }
    boolean forming =
        BackupConditions.find(status.conditions(), "Available")
            .filter(each -> "Forming".equals(each.getReason()))
            .isPresent();
    if (status.clusterID() == null || forming) {
      return new Finding("ClusterForming", cluster + " has not formed yet");
    }
    if (members.isEmpty() || !BackupConditions.holds(status.conditions(), "QuorumHealthy")) {
      return new Finding(
          "NoQuorum",
          "%s has no quorum that the operator can see; run kubectl kvorum status %s"
              .formatted(cluster, settings.naming().cluster()));
    }
    return null;
  }
}
