package io.kvorum.operator.status;

import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.DataSafety;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.PodState;
import io.kvorum.operator.plan.StoreMemberRecord;
import io.kvorum.operator.pods.ClusterSettings;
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
    this.observed = cluster.view().observed();
  }

  /// The members that a recovery has stopped have no trouble of their own.
  Stream<Problem> troubles() {
    return cluster.clusterRecord().origin().recovery() != null
        ? Stream.empty()
        : observed.members().stream().flatMap(member -> trouble(member).stream());
  }

  private Optional<Problem> trouble(ObservedMember member) {
    if (member.isHeld()) {
      return Optional.of(
          new Problem(
              "Held",
              "Pod %s runs without the store, and the member is not replaced; end that with kubectl kvorum release %1$s"
                  .formatted(member.name())));
    }
    // The operator itself deletes the claims of members that left or never joined.
    boolean belongs =
        member.record().phase() != StoreMemberRecord.Phase.GONE
            && (member.seed() || member.record().memberId() != null);
    if (belongs && DataSafety.losesVolumeWithPod(member)) {
      return Optional.of(
          new Problem(
              "VolumeDeleted",
              ("PersistentVolumeClaim %s was deleted; the data will be replicated to a new"
                      + " member before the Pod is removed")
                  .formatted(member.name())));
    }
    return switch (member.record().phase()) {
      case VOTER -> troubleOfVoter(member);
      case GONE -> Optional.empty();
      case SUSPECT ->
          isPlanned(member)
              ? Optional.empty()
              : Optional.of(new Problem(reason(member), message(member, member.record().reason())));
      case JOINING, LEARNER ->
          cannotStart(member)
              ? Optional.of(new Problem(reason(member), message(member, "it has not started")))
              : Optional.empty();
    };
  }

  /// Uses the observed state, because StoreMembers are not updated without a quorum or while the
  /// cluster is paused.
  private Optional<Problem> troubleOfVoter(ObservedMember member) {
    if (isCutOff(member)) {
      return Optional.of(new Problem("NoLeader", message(member, "it has no leader")));
    }
    if (member.answers()) {
      return cluster.details(member).trouble().isEmpty()
          ? Optional.empty()
          : Optional.of(new Problem("Sidecar", message(member, "it receives no client traffic")));
    }
    boolean unrecorded = !cluster.listKnown() || settings.desired().paused();
    return unrecorded && !member.isReady() && !isPlanned(member)
        ? Optional.of(new Problem(reason(member), message(member, "it is not responding")))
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
            && operation.kind() == ClusterRecord.Kind.UPDATE_MEMBER
            && operation.target().equals(member.name());
    boolean onItsWay =
        renewed
            ? cluster.details(member).trouble().isEmpty()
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
    return !cluster.details(member).trouble().isEmpty()
        || observed.now().minus(START_LIMIT).isAfter(cluster.details(member).since());
  }

  String message(ObservedMember member, String why) {
    if (member.pod() instanceof PodState.Absent) {
      return "%s: %s".formatted(member.name(), why);
    }
    String words = cluster.details(member).trouble();
    String more = words.isEmpty() ? "see kubectl logs %s".formatted(member.name()) : words;
    return "Pod %s: %s; %s".formatted(member.name(), why, more);
  }

  private String reason(ObservedMember member) {
    if (!member.answers() && DataSafety.hasLostData(member)) {
      return "DataGone";
    }
    return switch (member.pod()) {
      case PodState.Absent() -> "PodMissing";
      case PodState.Present pod ->
          switch (pod.trouble()) {
            case NONE -> reasonWithoutTrouble(member, pod);
            case STUCK -> pod.terminating() ? "Terminating" : "CannotStart";
            case UNSCHEDULABLE -> "Unschedulable";
            case IMAGE -> "ImagePull";
            case CONFIGURATION -> "Configuration";
            case OUT_OF_MEMORY -> "OutOfMemory";
            case EVICTED -> "Evicted";
          };
    };
  }

  private String reasonWithoutTrouble(ObservedMember member, PodState.Present pod) {
    if (pod.phase() == PodState.Phase.PENDING && !cluster.details(member).trouble().isEmpty()) {
      return "CannotStart";
    }
    return pod.restarts() > 0 ? "Restarting" : "NotAnswering";
  }
}
