package io.kvorum.operator.plan;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What was observed for restores, recoveries and holds.
///
/// @param job the Job of the restore or recovery in progress
/// @param candidate the Pod and the volume of a recovery's new member, which has no StoreMember
///   until the point of no return; null if no recovery is in progress
/// @param holds the members that the StoreCluster's annotation asks to hold
/// @param acknowledged the cluster ID in the annotation that acknowledges a loss of data
/// @param highestRevision the highest revision that the operator or a backup has seen, or 0
/// @param nodes the node of each member's Pod
/// @param returnedNodes the lost nodes of the recovery in progress that are ready again
public record RescueState(
    RestoreJobState job,
    @Nullable ObservedMember candidate,
    Set<String> holds,
    String acknowledged,
    long highestRevision,
    Map<String, String> nodes,
    Set<String> returnedNodes) {

  public static final RescueState NONE =
      new RescueState(new RestoreJobState.Absent(), null, Set.of(), "", 0, Map.of(), Set.of());
}
