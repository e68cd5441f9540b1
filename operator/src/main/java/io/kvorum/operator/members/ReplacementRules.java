package io.kvorum.operator.members;

import io.kvorum.crds.RemovalCause;
import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ClusterRecord.Replacement.Cause;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.MemberDiagnosis;
import io.kvorum.operator.model.Motive;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Replaces failed voters. The old member leaves before its successor joins, because the other
/// order would raise the quorum while a voter is down.
public final class ReplacementRules {

  private ReplacementRules() {}

  /// Replaces a failed voter. One that has lost its data comes first, because it need not wait for
  /// its replacement to start. Next is one whose replacement has begun.
  public static Optional<Step> replaceFailed(Situation s) {
    return s.ownVoters().stream()
        .filter(listed -> !s.isSuspended(listed.member()) && due(s, listed))
        .min(
            Comparator.comparing((ListedMember listed) -> !CorruptionRules.mayLose(s, listed))
                .thenComparing(listed -> !s.diagnose(listed).dataIsLost())
                .thenComparing(listed -> !s.isBeingReplaced(listed.name())))
        .map(listed -> replace(s, listed));
  }

  /// Whether to replace the voter now. One that endangers the quorum is not waited for, even if it
  /// runs just now: once it is down, nothing can be changed. A StoreOperation overrides the failure
  /// policy, and waits only for a learner that is about to replace the voter anyway.
  public static boolean due(Situation s, ListedMember listed) {
    ObservedMember member = Objects.requireNonNull(listed.member());
    if (s.endangersQuorum(listed) && s.remediation(member).mayBeReplaced()) {
      return true;
    }
    boolean requested =
        s.isToBeReplaced(listed)
            && (CorruptionRules.doubtsData(s)
                || s.learners().stream().allMatch(each -> each.member() == null));
    return !listed.healthy() && (requested || s.remediation(member).isDue());
  }

  /// The next step in replacing a failed voter. The new member is named first. If the old member's
  /// data may be intact, the new Pod must also start before the old member is removed, because the
  /// same cause may stop both.
  private static Step replace(Situation s, ListedMember failed) {
    MemberDiagnosis diagnosis = s.diagnose(failed);
    String why =
        diagnosis.why()
            + (s.isToBeReplaced(failed) && !diagnosis.dataIsLost()
                ? "; " + Motive.REQUESTED.why(s, failed)
                : "");
    if (!MembershipRules.mayLose(s, failed)) {
      return MembershipRules.tooFewWithout(s, failed);
    }
    Optional<String> successor =
        MembershipRules.newMember(s)
            .filter(name -> s.isBeingReplaced(failed.name()) && !isStranded(s, name));
    if (successor.isEmpty() || s.move().isPresent()) {
      return MembershipRules.beginWithNewMember(
          s,
          new Change.Replace(
              successor.orElseGet(() -> MembershipRules.nextName(s)), replacement(s, failed, why)),
          "replaces " + failed.name() + " because " + why);
    }
    if (!diagnosis.dataIsLost()) {
      String name = successor.get();
      Optional<Step> preparation =
          failed.healthy() || holdsCapacity(failed)
              ? MembershipRules.prepare(s, name)
              : place(s, name);
      if (preparation.isPresent()) {
        return preparation.get();
      }
    }
    return s.leads(failed)
        ? MembershipRules.moveLeader(s, failed, why)
        : new Step.RemoveMember(failed.name(), failed.entry().id(), RemovalCause.REPLACED, why);
  }

  /// The voter's replacement, if it begins now.
  private static ClusterRecord.Replacement replacement(
      Situation s, ListedMember voter, String why) {
    Instant now = s.observed().now();
    if (voter.degraded() || s.isReplacedAsDegraded(voter)) {
      return new ClusterRecord.Replacement(voter.name(), now, why, Cause.DEGRADATION, List.of());
    }
    if (!s.remediation(Objects.requireNonNull(voter.member())).isDisplaced()) {
      return new ClusterRecord.Replacement(voter.name(), now, why, Cause.FAILURE, List.of());
    }
    List<String> cordoned =
        s.spread().voters().stream()
            .filter(other -> !other.name().equals(voter.name()) && s.isCordoned(other))
            .map(ObservedMember::node)
            .toList();
    return new ClusterRecord.Replacement(voter.name(), now, why, Cause.DISPLACEMENT, cordoned);
  }

  /// Whether its container is running but not ready. The replacement may need the capacity that its
  /// Pod uses, on a node or in a quota.
  private static boolean holdsCapacity(ListedMember failed) {
    return failed.member() != null
        && failed.member().pod() instanceof PodState.Present pod
        && pod.node() == PodState.NodeState.READY
        && pod.phase() == PodState.Phase.RUNNING
        && !pod.ready()
        && !pod.terminating();
  }

  /// Whether the replacement's empty volume is bound to a lost node or cannot be mounted. Another
  /// replacement is then tried.
  private static boolean isStranded(Situation s, String name) {
    ObservedMember successor = s.member(name);
    Instant start = s.change().orElseThrow().startedAt();
    return successor != null
        && successor.pod() instanceof PodState.Present pod
        && switch (pod.node()) {
          case READY, UNKNOWN -> pod.problem() == PodState.Problem.STUCK;
          case NOT_READY, GONE -> true;
          case UNBOUND ->
              s.observed().now().isAfter(start.plus(MembershipRules.LEARNER_START_LIMIT));
        };
  }

  /// The next step towards a running Pod for a member that has not been added yet.
  private static Optional<Step> place(Situation s, String name) {
    Optional<Step> step = MembershipRules.prepare(s, name);
    ObservedMember next = s.member(name);
    if (step.isPresent() || next == null) {
      return step;
    }
    return switch (next.pod()) {
      case PodState.Absent() ->
          s.canary()
              .volunteer(next)
              .or(() ->
                  Optional.of(
                      RepairRules.createPod(
                          s,
                          next,
                          Step.StartsAs.EXISTING,
                          "the replacement must be running before the failed member is removed")));
      case PodState.Present pod ->
          RepairRules.retryPlacement(s, next, pod).or(() -> awaitStart(name, pod));
    };
  }

  private static Optional<Step> awaitStart(String successor, PodState.Present pod) {
    return pod.node().mayBeReady()
            && pod.phase() == PodState.Phase.RUNNING
            && pod.problem() == PodState.Problem.NONE
        ? Optional.empty()
        : Optional.of(new Step.Wait(successor + " must start before the failed member is removed"));
  }
}
