package io.kvorum.operator.plan;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.stream.Stream;

/// Everything that one reconciliation observed of a cluster.
///
/// `members` have a StoreMember and are sorted by serial. `membership` is the store's member list,
/// read linearizably. While it is unknown, `lastVoters` is the last known number of voters.
/// `requests` are the unfinished StoreOperations, oldest first.
public record ObservedState(
    Instant now,
    ClusterRecord clusterRecord,
    Supports supports,
    List<ObservedMember> members,
    ReadResult<List<MemberListEntry>> membership,
    int lastVoters,
    String clusterId,
    Leftovers leftovers,
    Refused refused,
    List<OperationRequest> requests,
    RescueState rescue) {

  /// The volumes that have no StoreMember, from this cluster and from previous ones.
  public List<String> existingVolumes() {
    return Stream.concat(
            leftovers.volumes().keySet().stream(),
            leftovers.earlier().volumes().stream().flatMap(List::stream))
        .toList();
  }

  /// What Kubernetes recently rejected: the desired Pod (`pod` is the reason, or empty) and steps,
  /// with its messages. Both are retried later.
  public record Refused(String pod, Map<Step, String> steps) {

    public static final Refused NOTHING = new Refused("", Map.of());
  }

  /// Whether the supporting objects are up to date. `deletionWaits`: the StoreCluster has its
  /// finalizer. `volumesMarked`: StoreMembers and volumes have their labels, and the cluster owns
  /// no volume.
  public record Supports(
      boolean peerService,
      boolean clientService,
      OptionalInt disruptionBudget,
      BootstrapState bootstrapState,
      boolean deletionWaits,
      boolean volumesMarked) {}

  /// The initial cluster state in the ConfigMap that the seed reads at each start.
  public enum BootstrapState {
    ABSENT,
    NEW,
    EXISTING
  }

  /// Objects with the cluster's name but no StoreMember: Pods, and this cluster's volumes with
  /// their peer URL scheme. `highestSerial` includes the volumes of previous clusters.
  public record Leftovers(
      List<Stray> pods, SortedMap<String, Scheme> volumes, int highestSerial, Earlier earlier) {

    public static final Leftovers NONE =
        new Leftovers(List.of(), Collections.emptySortedMap(), 0, Earlier.NONE);
  }

  /// What a previous cluster of the same name left: objects that are still being deleted, orphaned
  /// running members, and volumes, with one list per previous cluster.
  public record Earlier(List<String> ending, boolean members, List<List<String>> volumes) {

    public static final Earlier NONE = new Earlier(List.of(), false, List.of());

    public boolean areSeveral() {
      return volumes.size() > 1;
    }
  }

  /// A Pod without a StoreMember.
  public record Stray(String name, String uid, boolean terminating) {}
}
