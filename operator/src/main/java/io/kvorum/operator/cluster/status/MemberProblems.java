package io.kvorum.operator.cluster.status;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MemberPhase;
import io.kvorum.crds.Reason;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.objects.ClusterSettings;
import java.time.Duration;
import java.util.Objects;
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

  /// The members that a recovery has stopped have no trouble of their own.
  Stream<Finding> troubles() {
    return cluster.clusterRecord().origin().recovery() != null
        ? Stream.empty()
        : observed.members().stream().flatMap(member -> trouble(member).stream());
  }

  private Optional<Finding> trouble(ObservedMember member) {
    if (member.isSuspended()) {
      return Optional.of(
          new Finding(
              Reason.SUSPENDED,
              "Pod %s runs without the store, and the member is not replaced; end that with kubectl kvorum resume %1$s"
                  .formatted(member.name())));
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
      case VOTER -> troubleOfVoter(member);
      case REMOVED -> Optional.empty();
      case UNREACHABLE ->
          isPlanned(member)
              ? Optional.empty()
              : Optional.of(new Finding(reason(member), message(member, member.record().reason())));
      case JOINING, LEARNER ->
          cannotStart(member)
              ? Optional.of(new Finding(reason(member), message(member, "it has not started")))
              : Optional.empty();
    };
  }

  /// Uses the observed state, because StoreMembers are not updated without a quorum or while the
  /// cluster is paused.
  private Optional<Finding> troubleOfVoter(ObservedMember member) {
    if (isCutOff(member)) {
      return Optional.of(new Finding(Reason.NO_LEADER, message(member, "it has no leader")));
    }
    if (member.answers()) {
      return cluster.details(member).trouble() == null
          ? Optional.empty()
          : Optional.of(
              new Finding(
                  Reason.CONTAINER_NOT_READY, message(member, "it receives no client traffic")));
    }
    boolean unrecorded = !cluster.listKnown() || settings.desired().paused();
    return unrecorded && !member.isReady() && !isPlanned(member)
        ? Optional.of(new Finding(reason(member), message(member, "it is not responding")))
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
    ClusterRecord.Operation operation = cluster.clusterRecord().operation();
    boolean renewed =
        operation != null
            && operation.type() == ChangeType.UPDATE_MEMBER
            && operation.target().equals(member.name());
    boolean onItsWay =
        renewed
            ? cluster.details(member).trouble() == null
                && observed
                    .now()
                    .isBefore(Objects.requireNonNull(operation).startedAt().plus(RESTART_LIMIT))
            : !cluster.wasFullyFormed()
                && (isStopping(member) || !isLate(member))
                && DataSafety.hasData(member);
    return settings.replicas() == 0 || (onItsWay && !hasFailed(member));
  }

  /// A cluster may be woken before its old Pods have ended. Their age says nothing about the start.
  private static boolean isStopping(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && pod.terminating();
  }

  /// A slow start is not a problem yet. A member that is not in the member list cannot run, unless
  /// it bootstraps the cluster.
  private boolean cannotStart(ObservedMember member) {
    boolean mayRun = member.seed() || member.record().memberId() != null;
    return !member.answers() && ((hasFailed(member) && mayRun) || isLate(member));
  }

  private static boolean hasFailed(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && (pod.restarts() > 0 || pod.trouble() != PodState.Trouble.NONE);
  }

  private boolean isLate(ObservedMember member) {
    return cluster.details(member).trouble() != null
        || observed.now().minus(START_LIMIT).isAfter(cluster.details(member).since());
  }

  String message(ObservedMember member, String why) {
    if (member.pod() instanceof PodState.Absent) {
      return "%s: %s".formatted(member.name(), why);
    }
    String words = cluster.details(member).trouble();
    String more = words == null ? "see kubectl logs %s".formatted(member.name()) : words;
    return "Pod %s: %s; %s".formatted(member.name(), why, more);
  }

  private Reason reason(ObservedMember member) {
    if (!member.answers() && DataSafety.hasLostData(member)) {
      return Reason.VOLUME_LOST;
    }
    return switch (member.pod()) {
      case PodState.Absent() -> Reason.POD_MISSING;
      case PodState.Present pod ->
          switch (pod.trouble()) {
            case NONE -> reasonWithoutTrouble(member, pod);
            case STUCK -> pod.terminating() ? Reason.TERMINATING : Reason.CANNOT_START;
            case UNSCHEDULABLE -> Reason.UNSCHEDULABLE;
            case IMAGE -> Reason.IMAGE_PULL_FAILED;
            case CONFIGURATION -> Reason.CONTAINER_CONFIG_ERROR;
            case OUT_OF_MEMORY -> Reason.OUT_OF_MEMORY;
            case EVICTED -> Reason.EVICTED;
          };
    };
  }

  private Reason reasonWithoutTrouble(ObservedMember member, PodState.Present pod) {
    if (pod.phase() == PodState.Phase.PENDING && cluster.details(member).trouble() != null) {
      return Reason.CANNOT_START;
    }
    return pod.restarts() > 0 ? Reason.RESTARTING : Reason.NOT_RESPONDING;
  }
}
