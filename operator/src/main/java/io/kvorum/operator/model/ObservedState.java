package io.kvorum.operator.model;

import io.kvorum.crds.Finding;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Everything that one reconciliation observed of a cluster.
///
/// `members` have a StoreMember and are sorted by serial. `membership` is the store's member list,
/// read linearizably. `requests` are the unfinished StoreOperations, oldest first. `nodes` is empty
/// if the operator may not read them. `generation` is that of the StoreCluster. `schedules` are
/// read only while `spec.replicas` is 0.
@RecordBuilder
public record ObservedState(
    Instant now,
    ClusterRecord clusterRecord,
    Supports supports,
    List<ObservedMember> members,
    ReadResult<List<MemberListEntry>> membership,
    String clusterId,
    Leftovers leftovers,
    Rejected rejected,
    List<OperationRequest> requests,
    RecoveryState recovery,
    CertificateState certificates,
    Map<String, NodeView> nodes,
    ObservedStandby standby,
    long generation,
    ReadResult<List<Schedule>> schedules)
    implements ObservedStateBuilder.With {

  /// The volumes that have no StoreMember, from this cluster and from previous ones.
  public List<String> existingVolumes() {
    return Stream.concat(
            leftovers.volumes().keySet().stream(),
            leftovers.earlier().volumes().stream().flatMap(List::stream))
        .toList();
  }

  /// Whether there are such volumes, and each has held other data than its cluster.
  public boolean hasOnlyOtherData() {
    return !existingVolumes().isEmpty() && leftovers.otherData().containsAll(existingVolumes());
  }

  /// The alarms that any member reports.
  public List<StoreAlarm> alarms() {
    return members.stream()
        .flatMap(member ->
            member.health() instanceof MemberHealth.Up up ? up.alarms().stream() : Stream.empty())
        .distinct()
        .toList();
  }

  /// What Kubernetes recently rejected, with its messages: the desired Pod, and steps. Both are
  /// retried later.
  public record Rejected(@Nullable Finding pod, Map<Step, Rejection> steps) {
    public static final Rejected NOTHING = new Rejected(null, Map.of());

    public boolean acceptsPod() {
      return pod == null;
    }
  }

  /// The `last` rejection of a step. Every attempt has been rejected `since` the first.
  ///
  /// @param dependsOnSettings see [StepOutcome.Rejected], as for `isPermanent`
  public record Rejection(
      String why, Instant since, Instant last, boolean dependsOnSettings, boolean isPermanent) {}

  /// The state of the supporting objects.
  ///
  /// @param peerService whether it is up to date, as for `clientService`
  /// @param formerServices the client Services with an earlier name
  /// @param mislabelled the objects that lack a label, or have the wrong owner
  /// @param reportedAsFormed whether the StoreCluster's status has a cluster ID
  @RecordBuilder
  public record Supports(
      boolean peerService,
      boolean clientService,
      List<String> formerServices,
      OptionalInt disruptionBudget,
      BootstrapState bootstrapState,
      boolean hasFinalizer,
      List<ObjectName> mislabelled,
      boolean reportedAsFormed)
      implements ObservedStateSupportsBuilder.With {}

  /// An object of the cluster.
  public record ObjectName(Kind kind, String name) {
    /// The kinds whose metadata is repaired in place.
    public enum Kind {
      STORE_MEMBER,
      VOLUME,
      POD,
      CONFIG_MAP,
      STORE_STATE
    }
  }

  /// The initial cluster state in the ConfigMap that the seed reads at each start.
  public enum BootstrapState {
    ABSENT,
    NEW,
    EXISTING
  }

  /// Objects with the cluster's name but no StoreMember: Pods, and this cluster's volumes with
  /// their peer URL scheme. `highestSerial` includes the volumes of previous clusters.
  ///
  /// @param redundant the claims marked as holding nothing that the store lacks, of members too
  /// @param otherData the claims marked as holding other data than the store, of members too
  public record Leftovers(
      List<Stray> pods,
      SortedMap<String, Scheme> volumes,
      int highestSerial,
      Earlier earlier,
      List<String> redundant,
      List<String> otherData) {

    public static final Leftovers NONE =
        new Leftovers(List.of(), Collections.emptySortedMap(), 0, Earlier.NONE);

    public Leftovers(
        List<Stray> pods, SortedMap<String, Scheme> volumes, int highestSerial, Earlier earlier) {
      this(pods, volumes, highestSerial, earlier, List.of(), List.of());
    }

    public Leftovers withPods(List<Stray> others) {
      return new Leftovers(others, volumes, highestSerial, earlier, redundant, otherData);
    }
  }

  /// What a previous cluster of the same name left: objects that are still being deleted, orphaned
  /// running members, and volumes, with one list per previous cluster.
  ///
  /// @param volumes those that may be adopted
  /// @param unused the same, and those that do not belong with this cluster's data
  /// @param sources the [BootstrapSource#id] of the restores that those volumes, and the adopted
  ///   ones, go back to
  public record Earlier(
      List<String> ending,
      boolean members,
      List<List<String>> volumes,
      List<List<String>> unused,
      Set<String> sources) {

    public static final Earlier NONE = new Earlier(List.of(), false, List.of());

    public Earlier(List<String> ending, boolean members, List<List<String>> volumes) {
      this(ending, members, volumes, volumes, Set.of());
    }

    public boolean areSeveral() {
      return volumes.size() > 1;
    }
  }

  /// A StoreBackupSchedule of the cluster.
  ///
  /// @param savedRevision that of its newest backup of this cluster ID, or 0
  public record Schedule(String name, boolean paused, long savedRevision) {}

  /// A Pod without a StoreMember.
  public record Stray(String name, String uid, boolean terminating, MemberHealth health) {}
}
