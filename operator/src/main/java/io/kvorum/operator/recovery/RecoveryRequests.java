package io.kvorum.operator.recovery;

import io.kvorum.crds.Finding;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StorageSpec;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.OperationRequest.Phase;
import io.kvorum.operator.model.OperationRequest.Progress;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryState.RetiredVolume;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.standby.StandbyRules;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Admits or rejects StoreOperations of the types RecoverQuorum and Restore, and reports their
/// progress. [RecoveryRules] does the work.
///
/// A recovery does not queue: the operations before it cannot finish without a quorum.
public final class RecoveryRequests {

  private RecoveryRequests() {}

  /// The request whose recovery is in progress, or else the oldest that may begin one.
  static Optional<OperationRequest> current(Situation s) {
    RecoveryRecord recovery = s.origin().recovery();
    return s.observed().requests().stream()
        .filter(request ->
            request.type() == OperationType.RECOVER_QUORUM
                || request.type() == OperationType.RESTORE)
        .filter(request ->
            recovery == null
                ? !isOf(s.origin().lastRecovery(), request)
                    && rejection(s, request).isEmpty()
                    && delay(s, request).isEmpty()
                : isOf(recovery, request))
        .findFirst();
  }

  private static boolean isOf(@Nullable RecoveryRecord recovery, OperationRequest request) {
    return recovery != null && recovery.requestUid().equals(request.uid());
  }

  /// The end of a request that has to give way to a recovery.
  public static Optional<Progress> superseded(Situation s, OperationRequest request) {
    return current(s)
        .filter(recovery -> !recovery.equals(request))
        .map(recovery ->
            request
                .progress()
                .to(
                    Phase.FAILED,
                    Reason.SUPERSEDED,
                    "StoreOperation %s %s"
                        .formatted(
                            recovery.name(),
                            recovery.type() == OperationType.RESTORE
                                ? "restores the cluster"
                                : "recovers the cluster from a lost quorum")));
  }

  public static Progress progress(Situation s, OperationRequest request) {
    RecoveryRecord recovery = s.origin().recovery();
    RecoveryRecord last = s.origin().lastRecovery();
    if (recovery != null && isOf(recovery, request)) {
      return RecoveryRules.failure(s, recovery)
          .map(why -> failed(request, why))
          .orElseGet(
              () -> running(request, advice(s, recovery).orElseGet(() -> activity(recovery))));
    }
    if (last != null && isOf(last, request)) {
      return followGrowth(s, request, last);
    }
    Optional<Finding> rejection = rejection(s, request);
    if (rejection.isPresent()) {
      return failed(request, rejection.get());
    }
    Optional<String> delay = recovery == null ? delay(s, request) : Optional.empty();
    if (delay.isPresent()) {
      return request.progress().to(Phase.WAITING, Reason.QUEUED, delay.get());
    }
    boolean mustWait =
        recovery != null
            || s.observed().requests().stream().anyMatch(o -> o.runs() && !o.equals(request));
    return mustWait && !request.runs()
        ? request
            .progress()
            .to(Phase.WAITING, Reason.QUEUED, "waiting for another operation to end")
        : running(
            request,
            request.type() == OperationType.RESTORE
                ? "the restore begins"
                : "stopping the old members");
  }

  private static String activity(RecoveryRecord recovery) {
    return switch (recovery.stage()) {
      case STOPPING, UNDOING -> "stopping the old members";
      case COPYING -> "copying %s to %s".formatted(RecoveryRules.what(recovery), recovery.member());
      case STARTING -> "starting " + recovery.member();
      case SWITCHING, DONE, ACKNOWLEDGED ->
          recovery.member()
              + " takes the place of the old members"
              + (recovery.inPlace() ? "" : "; this cannot be undone");
    };
  }

  private static Progress followGrowth(Situation s, OperationRequest request, RecoveryRecord done) {
    return s.hasQuorum() && s.ownVoters().size() >= s.size()
        ? request.progress().to(Phase.SUCCEEDED, Reason.SUCCEEDED, done.loss())
        : running(request, done.member() + " has the data; adding the other members");
  }

  /// Why the recovery must not begin.
  private static Optional<Finding> rejection(Situation s, OperationRequest request) {
    String id = s.clusterRecord().clusterId();
    if (!s.clusterRecord().bootstrapped()) {
      return reject(Reason.FORMING, "the cluster is not bootstrapped yet");
    }

    // Without a recorded ID, a restore waits, and a recovery's Job checks the survivor's data.
    if (id != null && !id.equals(request.confirmedClusterId())) {
      return reject(
          Reason.CLUSTER_ID_MISMATCH,
          "%s is not the ID of this cluster; %s shows it"
              .formatted(
                  request.confirmedClusterId(),
                  request.type() == OperationType.RESTORE
                      ? "its status.clusterID"
                      : "kubectl kvorum recover %s -n %s"
                          .formatted(s.naming().cluster(), s.naming().namespace())));
    }
    return StandbyRules.rejection(s, request)
        .or(() ->
            request.type() == OperationType.RESTORE
                ? endangeredVolume(s)
                : quorum(s).or(() -> unusable(s, request.member())).or(() -> endangeredVolume(s)));
  }

  /// Why the recovery must not begin yet. Members that are starting may bring the quorum back, and
  /// then nothing is lost. Otherwise they soon show their problem.
  private static Optional<String> delay(Situation s, OperationRequest request) {
    if (request.type() == OperationType.RESTORE) {
      return Optional.of(
              "the cluster's ID is unknown until a quorum responds; if none will, restore a backup into a new cluster")
          .filter(_ -> s.clusterRecord().clusterId() == null);
    }
    List<ObservedMember> starting = voters(s).stream().filter(m -> isStarting(s, m)).toList();
    return request.runs() || starting.size() < shortfall(s).voters()
        ? Optional.empty()
        : Optional.of(
            "members that are starting may bring the quorum back: %s; suspend those that never will, as with kubectl kvorum suspend %s -n %s"
                .formatted(names(starting), starting.getFirst().name(), s.naming().namespace()));
  }

  /// Whether the member may soon respond. One restart is normal after its node has come back.
  private static boolean isStarting(Situation s, ObservedMember member) {
    if (member.answers()
        || member.isReady()
        || s.isSuspended(member)
        || !DataSafety.hasData(member)) {
      return false;
    }
    return switch (member.pod()) {
      case PodState.Absent() -> s.observed().rejected().equals(ObservedState.Rejected.NOTHING);
      case PodState.Present pod when pod.terminating() || pod.problem() != PodState.Problem.NONE ->
          false;
      case PodState.Present pod when pod.phase() == PodState.Phase.PENDING ->
          pod.node().mayBeReady() || pod.node() == PodState.NodeState.UNBOUND;
      case PodState.Present pod -> pod.node() == PodState.NodeState.READY && pod.restarts() <= 1;
    };
  }

  /// The end of a request when the cluster hibernates, if its recovery can no longer be undone.
  public static Optional<Progress> completed(Situation s, OperationRequest request) {
    return Optional.ofNullable(s.origin().committedRecovery())
        .filter(recovery -> isOf(recovery, request))
        .map(recovery -> request.progress().to(Phase.SUCCEEDED, Reason.SUCCEEDED, recovery.loss()));
  }

  /// The evidence that the cluster has a quorum, or is about to have one.
  static Optional<Finding> quorum(Situation s) {
    List<ObservedMember> members = s.observed().members();
    if (s.listKnown() || members.stream().anyMatch(ObservedMember::seesLeader)) {
      return reject(Reason.QUORUM_AVAILABLE, "the cluster has a leader, so it needs no recovery");
    }
    List<ObservedMember> alive = alive(s);
    if (shortfall(s).voters() > 0) {
      return Optional.empty();
    }
    return alive.stream().allMatch(ObservedMember::answers)
        ? reject(
            Reason.QUORUM_AVAILABLE,
            "a quorum responds (%s); if it elects no leader, check the network between the members"
                .formatted(names(alive)))
        : reject(
            Reason.UNREACHABLE,
            ("Kubernetes reports a quorum as alive (%s), although the operator cannot reach all of"
                    + " it; the store may still be serving")
                .formatted(names(alive)));
  }

  /// The recorded voters. A member for an existing volume counts as one until it has responded.
  private static List<ObservedMember> voters(Situation s) {
    return s.observed().members().stream()
        .filter(m -> m.record().phase().votes() || (m.seed() && m.record().memberId() == null))
        .toList();
  }

  private static List<ObservedMember> alive(Situation s) {
    return voters(s).stream().filter(m -> m.answers() || m.isReady()).toList();
  }

  static RecoveryRecord.Shortfall shortfall(Situation s) {
    List<ObservedMember> alive = alive(s);
    return new RecoveryRecord.Shortfall(
        Situation.quorum(Math.max(voters(s).size(), s.clusterRecord().lastSeen().voters()))
            - alive.size(),
        voters(s).stream()
            .filter(m -> !alive.contains(m) && DataSafety.hasData(m))
            .filter(m ->
                m.pod() instanceof PodState.Present pod
                    && pod.node() == PodState.NodeState.NOT_READY)
            .map(m -> s.observed().recovery().nodes().getOrDefault(m.name(), ""))
            .toList());
  }

  /// The rejection if enough nodes are back for the old members to form a quorum, which loses
  /// nothing.
  static Optional<Finding> returnedNodes(Situation s, RecoveryRecord recovery) {
    List<String> back =
        recovery.shortfall().lostNodes().stream()
            .filter(s.observed().recovery().returnedNodes()::contains)
            .toList();
    return back.size() < recovery.shortfall().voters()
        ? Optional.empty()
        : reject(
            Reason.QUORUM_AVAILABLE,
            "enough nodes are ready again for a quorum of the old members: "
                + String.join(", ", back));
  }

  /// Why the survivor's data cannot be read.
  static Optional<Finding> unusable(Situation s, String name) {
    ObservedMember survivor = s.member(name);
    if (survivor == null) {
      return reject(
          Reason.MEMBER_NOT_FOUND,
          "the cluster has no member %s; its members are %s"
              .formatted(name, names(s.observed().members())));
    }
    // A claim that cannot be read now is left to the Job.
    boolean known = survivor.volume() instanceof ReadResult.Known<VolumeState>;
    return DataSafety.hasLostData(survivor) || (known && !DataSafety.hasData(survivor))
        ? reject(
            Reason.VOLUME_LOST,
            "the volume of %s is gone, empty or being deleted; choose another survivor, or restore a backup"
                .formatted(name))
        : Optional.empty();
  }

  /// A recovery stops every Pod, and must not destroy a copy by that. A member that is down may
  /// have the newest one.
  static Optional<Finding> endangeredVolume(Situation s) {
    return s.observed().members().stream()
        .filter(DataSafety::losesVolumeWithPod)
        .findFirst()
        .flatMap(member ->
            reject(
                Reason.VOLUME_DELETED,
                ("PersistentVolumeClaim %s was deleted, and only its Pod keeps the data; delete"
                        + " that Pod first if you can do without it")
                    .formatted(member.name())));
  }

  /// The finding if a recovery's new volume exists and its record does not. No guess is safe then:
  /// one stage deletes the new volume, and another retires the old ones. The survivor's is retired
  /// last, so as long as anything of the old cluster is left, the recovery can be made again.
  public static Optional<Finding> lostRecord(Situation s) {
    boolean oldIsLeft =
        !s.observed().members().isEmpty() || !s.observed().leftovers().volumes().isEmpty();
    return s.observed().recovery().unexplainedVolumes().stream()
        .filter(name ->
            s.member(name) == null && !s.clusterRecord().bootstrapped() && !isBesideQuorum(s, name))
        .findFirst()
        .map(name ->
            new Finding(
                Reason.STATE_LOST,
                "StoreState %s was lost during a recovery; ".formatted(s.naming().cluster())
                    + (oldIsLeft
                        ? "to return to the old members, run kubectl delete pod/%s job/%s pvc/%1$s --ignore-not-found -n %s, and recover again"
                            .formatted(name, Naming.restoreJob(name), s.naming().namespace())
                        : "to finish it, run kubectl label pvc/%s kvorum.io/cluster=%s -n %s"
                            .formatted(name, s.naming().cluster(), s.naming().namespace()))));
  }

  /// The message if a previous cluster has retired volumes, and left none that succeeds them. A
  /// deletion during the switch does that. This cluster would start empty, from a part of the old
  /// volumes, or from a backup that is older than they are.
  public static Optional<String> lostSuccessor(Situation s) {
    List<String> existing = s.observed().existingVolumes();
    if (s.desired().existingVolumes() == StorageSpec.ExistingVolumes.IGNORE
        || s.hasVolumesWithoutRecord()
        || lostRecord(s).isPresent()) {
      return Optional.empty();
    }
    List<RetiredVolume> retired = s.observed().recovery().retiredVolumes();
    return retired.stream()
        .max(Comparator.comparingInt(RetiredVolume::successor))
        .filter(last ->
            (existing.isEmpty() && RestoreRules.applies(s))
                ? hasRestoredOtherData(s, last)
                : s.observed().members().isEmpty())
        .filter(last ->
            existing.stream()
                // No member has served from a restore that was interrupted.
                .filter(name -> !s.observed().leftovers().redundant().contains(name))
                .allMatch(name -> s.naming().serial(name).orElse(0) < last.successor()))
        .map(last ->
            "PersistentVolumeClaims %s hold data from before a restore or recovery of a previous cluster with this name, and no later volume is left; delete them or set spec.storage.existingVolumes to Ignore; after Ignore, a StoreOperation of type Restore with claimName: %s brings that data back"
                .formatted(
                    Stream.concat(retired.stream().map(RetiredVolume::name), existing.stream())
                        .collect(Collectors.joining(", ")),
                    last.survivor().isEmpty() ? "NAME" : last.survivor()));
  }

  /// Whether the restored backup may be older than the retired volume. Only a backup of its
  /// successor, or of a descendant, is known to be newer. No member has started on it yet.
  private static boolean hasRestoredOtherData(Situation s, RetiredVolume retired) {
    return s.observed().members().stream()
            .allMatch(member -> member.pod() instanceof PodState.Absent)
        && s.origin()
            .latestData()
            .filter(data ->
                data.lineage()
                    .noneMatch(backup -> backup.startsWith(retired.successorClusterId() + "-")))
            .isPresent();
  }

  /// Whether the members before this new one have a quorum, so that it has not taken their place.
  static boolean isBesideQuorum(Situation s, String name) {
    return s.listKnown() && s.nextSerial() <= s.naming().serial(name).orElse(0);
  }

  /// The [#obstacle] and the way out, for both the cluster's and the operation's status.
  public static Optional<String> advice(Situation s, RecoveryRecord recovery) {
    return obstacle(s, recovery)
        .map(why ->
            why
                + "; fix that, or "
                + (LateRestoreRules.isLate(recovery)
                    ? LateRestoreRules.REMOVE
                    : "delete the StoreOperation")
                + (recovery.copiesInPlace() ? "" : " to get the old members back"));
  }

  /// Why a recovery in progress needs the user.
  static Optional<String> obstacle(Situation s, RecoveryRecord recovery) {
    ObservedMember survivor = s.member(recovery.survivor());
    ObservedMember candidate = s.observed().recovery().candidate();
    return switch (recovery.stage()) {
      case STOPPING ->
          !recovery.inPlace()
                  && survivor != null
                  && survivor.pod() instanceof PodState.Present pod
                  && RecoveryRules.lingers(pod)
              ? Optional.of(
                  "the Pod of the survivor %s does not end; check its node"
                      .formatted(survivor.name()))
              : Optional.empty();
      case COPYING ->
          s.job() instanceof RestoreJobState.Active job
              ? Optional.ofNullable(job.obstacle())
              : Optional.empty();
      case STARTING ->
          s.job() instanceof RestoreJobState.Active check
              ? Optional.ofNullable(check.obstacle())
              : candidate != null
                      && candidate.pod() instanceof PodState.Present pod
                      && (pod.restarts() > 0 || pod.problem() != PodState.Problem.NONE)
                  ? Optional.of(
                      "Pod %s does not start; see kubectl describe pod %1$s -n %2$s"
                          .formatted(candidate.name(), s.naming().namespace()))
                  : Optional.empty();
      case UNDOING, SWITCHING, DONE, ACKNOWLEDGED -> Optional.empty();
    };
  }

  private static Optional<Finding> reject(Reason reason, String message) {
    return Optional.of(new Finding(reason, message));
  }

  private static Progress running(OperationRequest request, String message) {
    return new Progress(Phase.RUNNING, Reason.RUNNING, message, request.member(), "");
  }

  private static Progress failed(OperationRequest request, Finding why) {
    return request.progress().to(Phase.FAILED, why.reason(), why.message());
  }

  private static String names(List<ObservedMember> members) {
    return members.stream().map(ObservedMember::name).collect(Collectors.joining(", "));
  }
}
