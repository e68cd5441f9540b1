package io.kvorum.operator.plan;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.stream.Stream;

/// Everything seen of a cluster in one look.
///
/// `members` are those with a record, by serial; `membership` is the store's own linearizable list.
/// While that is unknown, `lastVoters` is how many voters it had when it was last read. `requests`
/// are the StoreOperations that have not finished, the oldest first.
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
    List<OperationRequest> requests) {

  /// The volumes without a record, this cluster's and those an earlier one left.
  public List<String> existingVolumes() {
    return Stream.concat(
            leftovers.volumes().keySet().stream(),
            leftovers.earlier().volumes().stream().flatMap(List::stream))
        .toList();
  }

  /// What Kubernetes would not take lately: the wanted Pod, for the reason `pod` (empty when it is
  /// taken), and steps, with its words. They are tried again after a while.
  public record Refused(String pod, Map<Step, String> steps) {

    public static final Refused NOTHING = new Refused("", Map.of());
  }

  /// The objects around the members, each as it would be written now. `deletionWaits`: the
  /// StoreCluster is not gone before the operator has seen to the volumes. `volumesMarked`: records
  /// and volumes have their labels, and no volume has the cluster for an owner.
  public record Supports(
      boolean peerService,
      boolean clientService,
      OptionalInt disruptionBudget,
      BootstrapState bootstrapState,
      boolean deletionWaits,
      boolean volumesMarked) {}

  /// What the seed is told by the ConfigMap it reads at each start.
  public enum BootstrapState {
    ABSENT,
    NEW,
    EXISTING
  }

  /// What bears the cluster's name and has no record: Pods (name and UID), volumes of this cluster
  /// with the scheme of their member's peer URL, and the highest serial any volume of that name
  /// carries, this cluster's or an earlier one's.
  public record Leftovers(
      List<Stray> pods, SortedMap<String, Scheme> volumes, int highestSerial, Earlier earlier) {

    public static final Leftovers NONE =
        new Leftovers(List.of(), Collections.emptySortedMap(), 0, Earlier.NONE);
  }

  /// What is there of an earlier cluster of the same name: objects that are still being deleted
  /// with it; members that run on without an owner; volumes that outlived it, or several such
  /// clusters, of which each has its own list.
  public record Earlier(List<String> ending, boolean members, List<List<String>> volumes) {

    public static final Earlier NONE = new Earlier(List.of(), false, List.of());

    public boolean areSeveral() {
      return volumes.size() > 1;
    }
  }

  /// A Pod without a record.
  public record Stray(String name, String uid, boolean terminating) {}
}
