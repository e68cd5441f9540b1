package io.kvorum.operator.model;

import io.kvorum.crds.Action;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.RemovalCause;
import io.kvorum.crds.TlsSpec;
import io.kvorum.node.proto.standby.StandbyRecord;
import io.kvorum.node.proto.standby.StandbyState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The planner's decision: at most one write to Kubernetes or to the store, with its reason. Only a
/// cut-over makes several at once, because clients wait meanwhile.
public sealed interface Step {

  String reason();

  /// The member that the step is about; empty if it is about the whole cluster.
  default String member() {
    return "";
  }

  /// The reason with its subject, for Events and the status.
  default String text() {
    return member().isEmpty() ? reason() : member() + ": " + reason();
  }

  /// The action with its member, for a message about a step that cannot be taken.
  default String title() {
    return member().isEmpty() ? action().text() : action().text() + " for " + member();
  }

  /// The step's name in Events, logs and metrics.
  default Action action() {
    return switch (this) {
      case ApplyPeerService _, ApplyClientService _ -> Action.APPLY_SERVICE;
      case CreateFencedVolume _ -> Action.CREATE_VOLUME;
      case CreateFencedPod _ -> Action.CREATE_POD;
      case DeleteService _ -> Action.DELETE_SERVICE;
      case ApplyDisruptionBudget _ -> Action.APPLY_DISRUPTION_BUDGET;
      case ApplyBootstrapState _ -> Action.APPLY_BOOTSTRAP_STATE;
      case AddFinalizer _ -> Action.ADD_FINALIZER;
      case RemoveFinalizer _ -> Action.REMOVE_FINALIZER;
      case UpdateMetadata _ -> Action.UPDATE_METADATA;
      case ConfirmVolume _, RetainVolume _, MarkOtherData _ -> Action.MARK_VOLUME;
      case SetVolumeOwner _ -> Action.SET_VOLUME_OWNER;
      case AdoptMembers _ -> Action.ADOPT_MEMBERS;
      case UpdateClusterState _ -> Action.UPDATE_CLUSTER_STATE;
      case CreateStoreMember _ -> Action.CREATE_STORE_MEMBER;
      case UpdateMemberState _ -> Action.UPDATE_MEMBER_STATE;
      case DeleteStoreMember _ -> Action.DELETE_STORE_MEMBER;
      case UpdateOperationStatus _ -> Action.UPDATE_OPERATION_STATUS;
      case CreateVolume _ -> Action.CREATE_VOLUME;
      case ExpandVolume _ -> Action.EXPAND_VOLUME;
      case DeleteVolume _ -> Action.DELETE_VOLUME;
      case RetireVolume _ -> Action.RETIRE_VOLUME;
      case CreatePod _ -> Action.CREATE_POD;
      case DeletePod _ -> Action.DELETE_POD;
      case LabelPod _ -> Action.LABEL_POD;
      case FencePod _ -> Action.FENCE_POD;
      case CreateJob _, CreateCheck _ -> Action.CREATE_JOB;
      case DeleteJob _ -> Action.DELETE_JOB;
      case UpdateCertificates _ -> Action.UPDATE_CERTIFICATES;
      case RefreshMount _ -> Action.REFRESH_MOUNT;
      case CloseMember _ -> Action.CLOSE_MEMBER;
      case OpenStore _ -> Action.OPEN_STORE;
      case AddLearner _ -> Action.ADD_LEARNER;
      case Promote _ -> Action.PROMOTE;
      case MoveLeader _ -> Action.MOVE_LEADER;
      case RemoveMember _ -> Action.REMOVE_MEMBER;
      case UpdatePeerUrl _ -> Action.UPDATE_PEER_URL;
      case Compact _ -> Action.COMPACT;
      case Defragment _ -> Action.DEFRAGMENT;
      case Disarm _ -> Action.DISARM;
      case CreateAgent _ -> Action.CREATE_AGENT;
      case DeleteAgent _ -> Action.DELETE_AGENT;
      case UpdateStandby _ -> Action.UPDATE_STANDBY;
      case OpenStandby _ -> Action.OPEN_STANDBY;
      case RedirectClients _ -> Action.REDIRECT_CLIENTS;
      case CreateReimport _ -> Action.CREATE_REIMPORT;
      case DeleteReimport _ -> Action.DELETE_REIMPORT;
      case Wait _ -> Action.WAIT;
      case Done _ -> Action.DONE;
    };
  }

  /// What a rejection of this step is remembered by. A record has the time in it, so the next
  /// attempt to save it is never equal. The same holds for the revision of a compaction.
  default Step identity() {
    return this instanceof UpdateClusterState
            || this instanceof UpdateMemberState
            || this instanceof Compact
        ? new Wait(String.join(" ", action().text(), member(), reason()))
        : this;
  }

  /// Whether other steps get their turn after the store has failed to do this one.
  default boolean yieldsAfterFailure() {
    return this instanceof Compact || this instanceof Defragment || this instanceof Disarm;
  }

  /// The member whose copy of the data this step deletes, if any.
  default Optional<String> deletedCopy() {
    return Optional.empty();
  }

  /// Whether the cluster's record must be unchanged since the decision. A late step could delete
  /// the last copy, stop a member that is needed again, rely on a replacement that is gone, or
  /// reuse an old name.
  default boolean mustBeFresh() {
    return deletedCopy().isPresent()
        || this instanceof DeletePod
        || this instanceof RemoveMember
        || this instanceof OpenStore
        || this instanceof CreateStoreMember
        || this instanceof CreateVolume
        || this instanceof CreateJob
        || this instanceof CreateCheck
        || this instanceof DeleteJob
        || this instanceof CreateFencedVolume
        || this instanceof CreateFencedPod
        || (this instanceof FencePod fence && fence.fenced())
        || (this instanceof UpdateOperationStatus save
            && (save.request().type() == OperationType.RECOVER_QUORUM
                || save.request().type() == OperationType.RESTORE));
  }

  /// The writes that bring the certificates of a plane up to date, in their usual order.
  enum CertificateChange {
    ISSUE_AUTHORITY,
    ISSUE_CERTIFICATE,
    REQUEST_CERTIFICATE,
    TRUST_NEW_AUTHORITY,
    BEGIN_OVERLAP,
    USE_NEW_CERTIFICATE,
    COPY_SOURCE,
    UPDATE_APPLICATION_SECRET
  }

  /// How a member comes to the cluster.
  enum Origin {
    /// It is the first member of a new cluster.
    FIRST,
    JOINS,
    /// Its volume exists already, and holds the member list.
    EXISTING_VOLUME
  }

  /// How a member learns whether to bootstrap a cluster or join one.
  enum StartsAs {
    /// From the ConfigMap, which is read at each start. It says `new` until the cluster has
    /// bootstrapped.
    FROM_CONFIG_MAP,
    EXISTING
  }

  /// The settings from which a Pod is built. [Canary] chooses them.
  sealed interface PodSettings {
    record Spec() implements PodSettings {}

    /// The last settings that worked, as an earlier [DesiredState#podSettings].
    ///
    /// @param leastClientTls applies in place of theirs if it is stricter; null for plaintext
    record Proven(String text, TlsSpec.@Nullable ClientAuth leastClientTls)
        implements PodSettings {}
  }

  /// An entry of `--initial-cluster`.
  record InitialMember(String name, String peerUrl) {}

  /// The steps that write one of the [ObservedState.Supports].
  sealed interface OfSupports extends Step {}

  /// The steps that write the StoreMember, the claim or the Pod of [#member].
  sealed interface OfMember extends Step {}

  /// The steps that change the store's member list.
  sealed interface OfMemberList extends Step {}

  /// The Service by which members reach each other.
  record ApplyPeerService(String reason) implements OfSupports {}

  record ApplyClientService(String reason) implements OfSupports {}

  record DeleteService(String name, String reason) implements OfSupports {}

  record ApplyDisruptionBudget(int minAvailable, String reason) implements OfSupports {}

  record ApplyBootstrapState(ObservedState.BootstrapState state, String reason)
      implements OfSupports {}

  record AddFinalizer(String reason) implements OfSupports {}

  record RemoveFinalizer(String reason) implements OfSupports {}

  /// Restores an object's labels, annotations and owner.
  record UpdateMetadata(ObservedState.ObjectName object, String reason) implements OfSupports {}

  /// Kubernetes deletes a volume that a deleted cluster owns.
  record SetVolumeOwner(String member, boolean owned, String reason) implements Step {}

  record UpdateCertificates(Plane plane, CertificateChange change, String reason) implements Step {}

  /// Makes the kubelet deliver the plane's bundle now. By itself it takes up to 90 seconds.
  record RefreshMount(String member, Plane plane, String reason) implements Step {}

  /// Adopts the orphaned objects of a previous cluster with the same name.
  record AdoptMembers(String reason) implements Step {}

  record UpdateClusterState(ClusterRecord clusterRecord, String reason) implements Step {}

  record CreateStoreMember(String member, int serial, Origin origin, String peerUrl, String reason)
      implements OfMember {
    public boolean seed() {
      return origin != Origin.JOINS;
    }
  }

  /// Written only if the StoreMember is unchanged since it was observed.
  record UpdateMemberState(
      String member, StoreMemberRecord before, StoreMemberRecord record, String reason)
      implements OfMember {}

  record DeleteStoreMember(String member, String uid, String reason) implements OfMember {}

  /// The claim records the scheme of the member's peer URL, in case the StoreMember is lost. It is
  /// `redundant` if the member gets all its data from a store that it joins, or from a backup.
  record CreateVolume(
      String member, long bytes, Scheme peerScheme, boolean redundant, String reason)
      implements OfMember {}

  record ExpandVolume(String member, long bytes, String reason) implements OfMember {}

  record DeleteVolume(String member, String uid, String reason) implements OfMember {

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
      Spread.Avoided avoided,
      PodSettings settings,
      String reason)
      implements OfMember {

    /// A Pod that has the spec's settings, and replaces no other member.
    public CreatePod(
        String member,
        StartsAs startsAs,
        List<InitialMember> initialCluster,
        Scheme peerScheme,
        PodState.Role role,
        String reason) {
      this(
          member,
          startsAs,
          initialCluster,
          peerScheme,
          role,
          "",
          Spread.Avoided.NOTHING,
          new PodSettings.Spec(),
          reason);
    }
  }

  /// `withVolume` means that the claim is or may be terminating, and is lost with the Pod. If it is
  /// false, the Pod is deleted only if the claim is still not terminating.
  record DeletePod(String member, String uid, boolean withVolume, String reason)
      implements OfMember {

    @Override
    public Optional<String> deletedCopy() {
      return withVolume ? Optional.of(member) : Optional.empty();
    }
  }

  record LabelPod(String member, String uid, PodState.Role role, String reason)
      implements OfMember {}

  /// Notes on a claim that it holds the data of the StoreMember `memberUid`, and is not redundant.
  record ConfirmVolume(String member, String uid, String memberUid, String reason)
      implements OfMember {}

  /// Marks a claim as redundant that only `spec.storage.retention` keeps.
  record RetainVolume(String member, String uid, String reason) implements OfMember {}

  /// Marks a claim that holds other data than the store. [ConfirmVolume] removes the mark.
  record MarkOtherData(String member, String uid, String reason) implements OfMember {}

  /// Creates the Job that fills the member's volume. It copies the volume of `survivor`, as the
  /// StoreOperation `request` says. Without a request, it follows `spec.bootstrap.restore`.
  ///
  /// @param keepsFence whether the copy gets the fence of a cut-over, even if the survivor lacks it
  /// @param nodesOfOldMembers the nodes on which a member will make room for this one
  record CreateJob(
      String member,
      String peerUrl,
      String survivor,
      String request,
      boolean keepsFence,
      List<String> nodesOfOldMembers,
      String reason)
      implements Step {

    /// The same Job on any node that has room for a member.
    public CreateJob anywhere() {
      return new CreateJob(member, peerUrl, survivor, request, keepsFence, List.of(), reason);
    }
  }

  /// Creates a Job that only reads, and fails unless what it checks is true.
  sealed interface CreateCheck extends Step {}

  /// Checks that no client has written to the volume of a stopped member. The Job takes the place
  /// of the one that has filled the volume of `member`.
  record CheckUnwritten(
      String member, String volume, String clusterId, long revision, String reason)
      implements CreateCheck {}

  /// Checks that the destination of `spec.bootstrap.restore` has nothing that this store lacks. The
  /// Job has the cluster's name in place of a member's.
  ///
  /// @param wasRestored whether the store began as a restore from there
  record CompareWithBackups(String clusterId, long revision, boolean wasRestored, String reason)
      implements CreateCheck {}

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
  record RetireVolume(String member, RecoveryRecord recovery, String reason) implements Step {}

  /// Makes a member that is down reject clients at its next start, until the store has the ID
  /// `awaited`. Written only if its Pod still waits for `before`.
  record CloseMember(String member, String uid, String before, String awaited, String reason)
      implements Step {}

  /// Gives the store these IDs, so that the members that wait for them admit clients.
  record OpenStore(List<String> ids, String reason) implements Step {}

  record AddLearner(String member, String peerUrl, String reason) implements OfMemberList {}

  record Promote(String member, String id, String reason) implements OfMemberList {}

  record MoveLeader(String from, String to, String reason) implements Step {}

  /// The planner takes this step only once the member's StoreMember has the cause.
  record RemoveMember(String member, String id, RemovalCause cause, String reason)
      implements OfMemberList {}

  record UpdatePeerUrl(String member, String id, String peerUrl, String reason)
      implements OfMemberList {}

  /// Drops the history before `revision`.
  record Compact(long revision, String reason) implements Step {}

  /// Shrinks the database file of an upstream etcd member, which serves nothing meanwhile.
  record Defragment(String member, String id, String reason) implements Step {}

  /// Ends an alarm whose cause has ended.
  record Disarm(StoreAlarm alarm, String reason) implements Step {}

  /// Written only if the progress is unchanged since it was observed.
  record UpdateOperationStatus(OperationRequest request, OperationRequest.Progress progress)
      implements Step {

    @Override
    public String reason() {
      return "StoreOperation %s is %s: %s"
          .formatted(request.name(), progress.phase().shown().text(), progress.message());
    }
  }

  /// The steps of an import and its cut-over.
  sealed interface OfStandby extends Step {}

  /// Creates the Pod of an agent with the addresses of these members.
  record CreateAgent(List<String> members, String reason) implements OfStandby {}

  record DeleteAgent(String pod, String reason) implements OfStandby {}

  /// Written only if the record is still that of `before`.
  record UpdateStandby(StandbyState before, StandbyRecord record, String reason)
      implements OfStandby {}

  /// Opens the standby. If that succeeds, it redirects the clients without another observation.
  record OpenStandby(UpdateStandby update, @Nullable RedirectClients redirect)
      implements OfStandby {
    @Override
    public String reason() {
      return update.reason() + (redirect == null ? "" : "; " + redirect.reason());
    }
  }

  /// Points the Service at the members, deletes the Pods and scales the StatefulSet to 0.
  record RedirectClients(
      @Nullable String service, List<String> pods, @Nullable String statefulSet, String reason)
      implements OfStandby {}

  /// Creates the StoreOperation that imports again.
  record CreateReimport(String name, String clusterId, Duration ttl, String reason)
      implements OfStandby {}

  record DeleteReimport(String name, String reason) implements OfStandby {}

  /// Nothing can be done now. The reconciler checks again soon.
  record Wait(String reason) implements Step {}

  /// Everything is as desired.
  record Done(String reason) implements Step {}
}
