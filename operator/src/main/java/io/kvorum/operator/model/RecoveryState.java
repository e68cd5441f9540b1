package io.kvorum.operator.model;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What was observed for restores and recoveries.
///
/// @param job the Job of the restore or recovery in progress
/// @param candidate the Pod and the volume of a recovery's new member, which has no StoreMember
///   until the point of no return; null if no recovery is in progress
/// @param highestRevision the highest revision that the operator or a backup has seen, or 0
/// @param nodes the node of each member's Pod
/// @param returnedNodes the lost nodes of the recovery in progress that are ready again
/// @param unexplainedVolumes the fenced volumes, if the cluster has no record; the unlabelled ones
///   with a member's name, if it has no StoreMember
/// @param strayJobs the members that have a Job and no volume, if the cluster has no record
/// @param retiredVolumes those of this cluster's name, while it is not bootstrapped
public record RecoveryState(
    RestoreJobState job,
    @Nullable ObservedMember candidate,
    long highestRevision,
    Map<String, String> nodes,
    Set<String> returnedNodes,
    List<String> unexplainedVolumes,
    List<String> strayJobs,
    List<RetiredVolume> retiredVolumes) {

  /// A volume that a restore or recovery has replaced.
  ///
  /// @param survivor the volume with the latest data of that time, if it is known
  /// @param successor the serial of the volume that was to take its place
  /// @param successorClusterId the cluster ID on that volume, if it is known
  public record RetiredVolume(
      String name, String survivor, int successor, String successorClusterId) {}

  public static final RecoveryState NONE =
      new RecoveryState(
          new RestoreJobState.Absent(),
          null,
          0,
          Map.of(),
          Set.of(),
          List.of(),
          List.of(),
          List.of());
}
