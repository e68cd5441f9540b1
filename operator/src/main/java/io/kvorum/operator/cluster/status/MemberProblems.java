package io.kvorum.operator.cluster.status;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.ChangeRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.Incompatibility;
import io.kvorum.operator.model.MemberDiagnosis;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.Remediation;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/// Describes what is wrong with each member, for the `Degraded` condition. It only reports: the
/// planner decides whether a member is replaced.
final class MemberProblems {

  /// A Pod that has not started after this time has a problem.
  private static final Duration START_LIMIT = Duration.ofSeconds(45);

  /// The time allowed for a Pod to terminate and for its replacement to start.
  private static final Duration RESTART_LIMIT = Duration.ofMinutes(2);

  private final ClusterHealth cluster;
  private final ClusterSettings settings;
  private final ObservedState observed;

  MemberProblems(ClusterHealth cluster) {
    this.cluster = cluster;
    this.settings = cluster.settings();
    this.observed = cluster.observed();
  }

  /// The members that a recovery has stopped have no problem of their own.
  Stream<Finding> problems() {
    RecoveryRecord recovery = cluster.clusterRecord().origin().recovery();
    return recovery != null && !recovery.copiesInPlace()
        ? Stream.empty()
        : Stream.concat(
            observed.members().stream().flatMap(member -> problem(member).stream()),
            incompatibilities());
  }

  /// What the members report, also during a planned restart or while all of them have a leader.
  private Stream<Finding> incompatibilities() {
    Situation s = cluster.situation();
    return observed.members().stream()
        .filter(_ -> observed.members().stream().allMatch(ObservedMember::answers))
        .sorted(Comparator.comparing(ObservedMember::seesLeader))
        .flatMap(member ->
            Incompatibility.of(s, member)
                .map(found ->
                    new Finding(
                        Reason.INVALID_SPEC,
                        "%s: %s; %s"
                            .formatted(member.name(), found.why(), Incompatibility.advice(s))))
                .stream());
  }

  private Optional<Finding> problem(ObservedMember member) {
    if (member.isSuspended() && member.record().phase().votes()) {
      return Optional.of(finding(member));
    }
    // The operator itself deletes the claims of members that left or never joined.
    boolean belongs =
        member.record().phase() != MemberPhase.REMOVED
            && (member.seed() || member.record().memberId() != null);
    if (belongs && DataSafety.losesVolumeWithPod(member)) {
      return Optional.of(
          new Finding(
              Reason.VOLUME_DELETED,
              ("PersistentVolumeClaim %s was deleted; the data will be replicated to a new"
                      + " member before the Pod is removed")
                  .formatted(member.name())));
    }
    return switch (member.record().phase()) {
      case VOTER -> problemOfVoter(member);
      case REMOVED -> Optional.empty();
      case UNREACHABLE ->
          member.seesLeader()
              ? problemOfVoter(member)
              : Optional.of(finding(member)).filter(_ -> !isPlanned(member));
      case JOINING, LEARNER ->
          cannotStart(member) ? Optional.of(finding(member)) : Optional.empty();
    };
  }

  /// Uses the observed state, because StoreMembers are not updated without a quorum or while the
  /// cluster is paused.
  private Optional<Finding> problemOfVoter(ObservedMember member) {
    if (member.isDegraded()
        || isCutOff(member)
        || (member.seesLeader() && cluster.situation().isCrashLooping(member))) {
      return Optional.of(finding(member));
    }
    if (member.answers()) {
      return Optional.ofNullable(cluster.details(member).problem())
          .map(words ->
              new Finding(
                  Reason.POD_NOT_READY,
                  "%s receives no client traffic: %s; fix that container in spec.podTemplate"
                      .formatted(member.name(), words)));
    }
    boolean unrecorded = !cluster.listKnown() || settings.desired().paused();
    return unrecorded && !member.isReady() && !isPlanned(member)
        ? Optional.of(finding(member))
        : Optional.empty();
  }

  /// The member has no leader and its Pod is unready, so this is not just an election. If there is
  /// no quorum and other members are down, those are reported instead.
  private boolean isCutOff(ObservedMember member) {
    return member.isCutOff()
        && !isPlanned(member)
        && (cluster.listKnown() || observed.members().stream().allMatch(ObservedMember::answers));
  }

  /// Whether the member is down on purpose: hibernated, starting for the first time, or being
  /// updated.
  private boolean isPlanned(ObservedMember member) {
    boolean onItsWay =
        restartOf(member)
            .map(change ->
                cluster.details(member).problem() == null
                    && observed.now().isBefore(change.startedAt().plus(RESTART_LIMIT)))
            .orElseGet(() ->
                !cluster.wasFullyFormed()
                    && (isStopping(member) || !isLate(member))
                    && DataSafety.hasData(member));
    return settings.replicas() == 0 || (onItsWay && !hasFailed(member));
  }

  /// Whether the member is away only because the operator restarts it.
  boolean isRestarting(ObservedMember member) {
    return restartOf(member).isPresent()
        && !member.seesLeader()
        && isPlanned(member)
        && cluster.situation().remediation(member).diagnosis().remedy()
            == MemberDiagnosis.Remedy.WAIT;
  }

  private Optional<ChangeRecord> restartOf(ObservedMember member) {
    return Optional.ofNullable(cluster.clusterRecord().change())
        .filter(change ->
            change.type() == ChangeType.UPDATE_MEMBER && change.target().equals(member.name()));
  }

  /// A cluster may be woken before its old Pods have ended. Their age says nothing about the start.
  private static boolean isStopping(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && pod.terminating();
  }

  /// A slow start is not a problem yet. A Pod that checks a placement is not meant to respond.
  private boolean cannotStart(ObservedMember member) {
    boolean isPlaced =
        member.isSuspended()
            && member.pod() instanceof PodState.Present pod
            && pod.phase() == PodState.Phase.RUNNING;
    return !member.answers()
        && cluster.situation().catchUp(member).isEmpty()
        && (hasFailed(member) || (isLate(member) && !isPlaced && !isStopping(member)));
  }

  private static boolean hasFailed(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && (pod.restarts() > 0 || pod.problem() != PodState.Problem.NONE);
  }

  private boolean isLate(ObservedMember member) {
    return cluster.details(member).problem() != null
        || observed.now().minus(START_LIMIT).isAfter(cluster.details(member).since());
  }

  /// A container that only the owner can fix, although the planner does not see it fail: a sidecar,
  /// or one that Kubernetes' Events show as blocked.
  Optional<Finding> blockedContainer() {
    return observed.members().stream()
        .filter(_ -> cluster.clusterRecord().origin().recovery() == null)
        .flatMap(member ->
            problem(member)
                .filter(found ->
                    found.reason() == Reason.POD_NOT_READY
                        || (isBlocked(member)
                            && !cluster.situation().remediation(member).isHelpedByOperator()))
                .stream())
        .findFirst();
  }

  private boolean isBlocked(ObservedMember member) {
    return !member.answers()
        && cluster.details(member).problem() != null
        && cluster.situation().remediation(member).diagnosis().reason() == Reason.STARTING;
  }

  private Finding finding(ObservedMember member) {
    return finding(
        member,
        isBlocked(member)
            ? Reason.CANNOT_START
            : cluster.situation().remediation(member).diagnosis().reason());
  }

  /// The planner cannot tell a lack of nodes from a lack of volumes.
  Finding finding(ObservedMember member, Reason reason) {
    return new Finding(
        cluster.details(member).unbound() ? Reason.CANNOT_START : reason, message(member));
  }

  /// What is wrong now, in Kubernetes' or the member's words too, and what happens next. The last
  /// words from a node that is down are not about this outage.
  String message(ObservedMember member) {
    if (cluster.details(member).unbound()) {
      return "%s: %s; check spec.storage and its StorageClass"
          .formatted(member.name(), cluster.details(member).problem());
    }
    Remediation remediation = cluster.situation().remediation(member);
    Reason reason = remediation.diagnosis().reason();
    String words =
        reason == Reason.NODE_CORDONED || reason == Reason.NODE_LOST
            ? null
            : cluster.details(member).problem();
    return "%s%s: %s%s; %s"
        .formatted(
            member.name(),
            member.node().isEmpty() ? "" : " on " + member.node(),
            isBlocked(member) ? "its Pod does not start" : remediation.diagnosis().why(),
            words == null ? "" : " (" + words + ")",
            remediation.next());
  }
}
