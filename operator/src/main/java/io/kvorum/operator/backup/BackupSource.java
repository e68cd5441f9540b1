package io.kvorum.operator.backup;

import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberStatus;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.recovery.LateRestoreRules;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A cluster as a source of backups.
///
/// @param clusterId empty while it is unknown
/// @param members the healthy voters
/// @param hasDeltas false for upstream etcd
/// @param obstacle why no backup can start; null if one can
/// @param clusterRecord the cluster's while `spec.replicas` is 0, and otherwise none
/// @param lacksVoters whether its member list has fewer voters than `spec.replicas`
public record BackupSource(
    String clusterId,
    List<String> members,
    boolean hasDeltas,
    @Nullable Finding obstacle,
    @Nullable RestoredData restoredFrom,
    ClusterRecord clusterRecord,
    boolean lacksVoters) {

  /// A source that is not known to lack voters.
  public BackupSource(
      String clusterId,
      List<String> members,
      boolean hasDeltas,
      @Nullable Finding obstacle,
      @Nullable RestoredData restoredFrom,
      ClusterRecord clusterRecord) {
    this(clusterId, members, hasDeltas, obstacle, restoredFrom, clusterRecord, false);
  }

  /// Reads a cluster's status. A cluster that rejects writes can still be saved.
  public static BackupSource of(
      ClusterSettings settings, @Nullable StoreCluster cluster, ClusterRecord clusterRecord) {
    if (cluster == null || cluster.isMarkedForDeletion()) {
      String message =
          "StoreCluster %s does not exist; create it, or correct spec.clusterRef"
              .formatted(settings.naming().cluster());
      return new BackupSource(
          "", List.of(), true, new Finding(Reason.CLUSTER_NOT_FOUND, message), null, clusterRecord);
    }
    StoreClusterStatus status =
        Objects.requireNonNullElse(cluster.getStatus(), StoreClusterStatus.EMPTY);
    List<String> members =
        Objects.requireNonNullElse(status.members(), List.<MemberStatus>of()).stream()
            .filter(MemberStatus::healthy)
            .filter(each ->
                each.role() == MemberStatus.Role.LEADER || each.role() == MemberStatus.Role.VOTER)
            .map(MemberStatus::name)
            .toList();

    return new BackupSource(
        Objects.requireNonNullElse(status.clusterID(), ""),
        members,
        !settings.runsEtcd(),
        obstacle(settings, status, members, clusterRecord),
        status.restoredFrom(),
        settings.replicas() == 0 ? clusterRecord : ClusterRecord.NONE,
        status.votingReplicas() != null && status.votingReplicas() < settings.replicas());
  }

  /// Whether it began with one restored member, and has not got all its voters.
  boolean growsAfterRestore() {
    return restoredFrom != null && lacksVoters;
  }

  /// The hibernation whose members wait for a last backup.
  Optional<ClusterRecord.Hibernation> awaitingBackup() {
    return awaitingBackup(clusterRecord);
  }

  private static Optional<ClusterRecord.Hibernation> awaitingBackup(ClusterRecord clusterRecord) {
    return Optional.ofNullable(clusterRecord.hibernation())
        .filter(each -> each.revision() != null && !each.stopsMembers());
  }

  /// The last revision that was seen of a hibernated cluster.
  OptionalLong lastRevision() {
    long revision = clusterRecord.lastSeen().highestRevision();
    return revision == 0 ? OptionalLong.empty() : OptionalLong.of(revision);
  }

  private static @Nullable Finding obstacle(
      ClusterSettings settings,
      StoreClusterStatus status,
      List<String> members,
      ClusterRecord clusterRecord) {
    String cluster = "StoreCluster " + settings.naming().cluster();
    if (settings.replicas() == 0 && awaitingBackup(clusterRecord).isEmpty()) {
      return new Finding(Reason.HIBERNATED, cluster + " has no members; scale it up");
    }
    boolean forming =
        ConditionList.hasReason(status.conditions(), ConditionType.AVAILABLE, Reason.FORMING);
    if (status.clusterID() == null || forming) {
      return new Finding(Reason.FORMING, cluster + " has not formed yet");
    }
    // This store has nothing to save, and its backup would report the real ones as a fork.
    RecoveryRecord recovery = clusterRecord.origin().recovery();
    if (recovery != null && LateRestoreRules.isLate(recovery)) {
      return new Finding(
          Reason.FORMING, cluster + " is being restored from spec.bootstrap.restore");
    }
    if (members.isEmpty() || !status.hasQuorum()) {
      return new Finding(
          Reason.NO_QUORUM,
          "%s has no quorum that the operator can see; run kubectl kvorum status %s -n %s"
              .formatted(cluster, settings.naming().cluster(), settings.naming().namespace()));
    }
    return null;
  }
}
