package io.kvorum.operator.plan;

import java.util.List;
import java.util.Optional;

/// The planner's decision: at most one write to Kubernetes or to the store, with its reason.
public sealed interface Step {

  String reason();

  /// The member that the step is about; empty if it is about the whole cluster.
  default String member() {
    return "";
  }

  /// The reason of the Kubernetes Event for this step; empty for bookkeeping, which gets none.
  default String eventReason() {
    return switch (this) {
      case Inherit _, CreatePod _, DeletePod _, DeleteVolume _, GrowVolume _ ->
          getClass().getSimpleName();
      case AddLearner _, Promote _, MoveLeader _, RemoveMember _, UpdatePeerUrl _ ->
          getClass().getSimpleName();
      case CreateJob _, FencePod _, RetireVolume _ -> getClass().getSimpleName();
      case CreateFencedPod(CreatePod pod) -> pod.eventReason();
      case DeleteJob _, CreateFencedVolume _ -> "";
      case ApplySupport _, SaveClusterRecord _, SaveRequest _, CreateRecord _, SaveRecord _ -> "";
      case DeleteRecord _, CreateVolume _, LabelPod _, Wait _, Done _ -> "";
    };
  }

  /// The member whose copy of the data this step deletes, if any.
  default Optional<String> deletedCopy() {
    return Optional.empty();
  }

  /// Whether the cluster's status must be unchanged since the decision. A late step could delete
  /// the last copy, rely on a replacement that is gone, or reuse an old name.
  default boolean mustBeFresh() {
    return deletedCopy().isPresent()
        || this instanceof RemoveMember
        || this instanceof CreateRecord
        || this instanceof CreateVolume
        || this instanceof CreateJob
        || this instanceof DeleteJob
        || this instanceof CreateFencedVolume
        || this instanceof CreateFencedPod
        || (this instanceof FencePod fence && fence.fenced())
        || (this instanceof SaveRequest save
            && save.request().type() == OperationRequest.Type.RECOVER_QUORUM);
  }

  /// A supporting object of the cluster.
  enum Support {
    PEER_SERVICE,
    CLIENT_SERVICE,
    DISRUPTION_BUDGET,
    BOOTSTRAP_STATE,
    /// The finalizer that lets the operator apply the volume retention policy.
    DELETION_WAITS,
    /// The labels and owner references of the volumes.
    VOLUMES_MARKED
  }

  /// How a member learns whether to bootstrap a cluster or join one.
  enum StartsAs {
    /// From the ConfigMap, which is read at each start. It says `new` until the cluster has
    /// bootstrapped.
    TOLD_BY_CONFIG_MAP,
    EXISTING
  }

  /// An entry of `--initial-cluster`.
  record InitialMember(String name, String peerUrl) {}

  /// `value` is the PodDisruptionBudget's `minAvailable`. It is 1 for the bootstrap state `new` and
  /// for adding the finalizer, and 0 otherwise.
  record ApplySupport(Support what, int value, String reason) implements Step {}

  /// Adopts the orphaned objects of a previous cluster with the same name.
  record Inherit(String reason) implements Step {}

  record SaveClusterRecord(ClusterRecord clusterRecord, String reason) implements Step {}

  record CreateRecord(String member, int serial, boolean seed, String peerUrl, String reason)
      implements Step {}

  /// Written only if the StoreMember is unchanged since it was observed.
  record SaveRecord(
      String member, StoreMemberRecord before, StoreMemberRecord record, String reason)
      implements Step {}

  record DeleteRecord(String member, String reason) implements Step {}

  /// The claim records the scheme of the member's peer URL, in case the StoreMember is lost.
  record CreateVolume(String member, long bytes, Scheme peerScheme, String reason)
      implements Step {}

  record GrowVolume(String member, long bytes, String reason) implements Step {}

  record DeleteVolume(String member, String uid, String reason) implements Step {

    @Override
    public Optional<String> deletedCopy() {
      return Optional.of(member);
    }
  }

  /// `predecessor` is the member that this one replaces; empty if there is none.
  record CreatePod(
      String member,
      StartsAs startsAs,
      List<InitialMember> initialCluster,
      Scheme peerScheme,
      PodState.Role role,
      String predecessor,
      String reason)
      implements Step {

    /// A Pod that replaces no other member.
    public CreatePod(
        String member,
        StartsAs startsAs,
        List<InitialMember> initialCluster,
        Scheme peerScheme,
        PodState.Role role,
        String reason) {
      this(member, startsAs, initialCluster, peerScheme, role, "", reason);
    }
  }

  /// `withVolume` means that the claim is or may be terminating, and is lost with the Pod. If it is
  /// false, the Pod is deleted only if the claim is still not terminating.
  record DeletePod(String member, String uid, boolean withVolume, String reason) implements Step {

    @Override
    public Optional<String> deletedCopy() {
      return withVolume ? Optional.of(member) : Optional.empty();
    }
  }

  record LabelPod(String member, String uid, PodState.Role role, String reason) implements Step {}

  /// Creates the Job that fills the member's volume. It copies the volume of `survivor`, as the
  /// StoreOperation `request` says. If both are empty, it follows `spec.bootstrap.restore`.
  record CreateJob(String member, String peerUrl, String survivor, String request, String reason)
      implements Step {}

  record DeleteJob(String member, String reason) implements Step {}

  /// Creates a claim without the cluster's label, so that nothing adopts it.
  record CreateFencedVolume(CreateVolume volume) implements Step {

    @Override
    public String member() {
      return volume.member();
    }

    @Override
    public String reason() {
      return volume.reason();
    }
  }

  /// Creates a Pod without the cluster's label, so that no Service selects it.
  record CreateFencedPod(CreatePod pod) implements Step {

    @Override
    public String member() {
      return pod.member();
    }

    @Override
    public String reason() {
      return pod.reason();
    }
  }

  /// Removes the cluster's label from a Pod, or adds it. A fenced Pod is in no Service, and is not
  /// observed.
  record FencePod(String member, String uid, boolean fenced, String reason) implements Step {}

  /// Labels a claim as that of a former cluster. The operator never uses or deletes it again.
  record RetireVolume(String member, String formerClusterId, String reason) implements Step {}

  record AddLearner(String member, String peerUrl, String reason) implements Step {}

  record Promote(String member, String id, String reason) implements Step {}

  record MoveLeader(String from, String to, String reason) implements Step {}

  record RemoveMember(String member, String id, String reason) implements Step {}

  record UpdatePeerUrl(String member, String id, String peerUrl, String reason) implements Step {}

  /// Written only if the progress is unchanged since it was observed.
  record SaveRequest(OperationRequest request, OperationRequest.Progress progress) implements Step {

    @Override
    public String reason() {
      return "StoreOperation %s is %s: %s"
          .formatted(request.name(), progress.phase().text(), progress.message());
    }
  }

  /// Nothing can be done now. The reconciler checks again soon.
  record Wait(String reason) implements Step {}

  /// Everything is as desired.
  record Done(String reason) implements Step {}
}
