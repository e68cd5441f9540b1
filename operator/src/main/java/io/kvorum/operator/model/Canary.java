package io.kvorum.operator.model;

import io.kvorum.crds.ChangeType;
import io.kvorum.crds.MemberPhase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

/// Chooses between the old Pod settings, which last worked, and the new ones of the spec. Either
/// may be the broken ones.
///
/// 1. New settings are proven once a member has a leader with them. Then every Pod gets them.
/// 2. Until then one member, the canary, tries them. The other voters get the old ones, or a wrong
///    image and one lost Pod would cost the quorum for good.
/// 3. A voter that fails with the old ones becomes a canary too, through an `UpdateMember`. So rule
///    2 may wait for a canary that never comes.
///
/// A cluster that wakes has no quorum to lose. It starts with the spec until that is seen to fail.
public record Canary(Situation s) {
  /// How long the old settings may fail or be rejected before a voter tries the new ones.
  private static final Duration OLD_SETTINGS_LIMIT = Duration.ofMinutes(2);

  /// Rule 1.
  public boolean provesNewSettings() {
    return s.observed().rejected().acceptsPod()
        && members().stream().anyMatch(this::worksWithNewSettings);
  }

  public boolean worksWithNewSettings(ObservedMember member) {
    return member.seesLeader() && hasNewSettings(member);
  }

  /// Whether the member's next Pod is built from the old settings.
  public boolean getsOldSettings(String name) {
    return !s.observed().rejected().acceptsPod() || isAwaitedBy(name);
  }

  /// Rule 2.
  public boolean isAwaitedBy(String name) {
    ObservedMember member = s.member(name);
    String proven = s.clusterRecord().lastSeen().podSettings();
    if (member == null
        || proven == null
        || proven.equals(s.desired().podSettings())
        || s.operationIs(ChangeType.UPDATE_MEMBER, name)
        || wakes()) {
      return false;
    }
    if (!member.record().phase().votes()) {
      return replacesRemovedCopy(member);
    }
    return (expectsSuccessor() && !s.wasReplaced(name))
        || members().stream()
            .anyMatch(other -> !other.equals(member) && mayBeCanary(other, member));
  }

  /// A degraded voter that is cut off leaves before its successor joins, so that one is no canary.
  /// If it fails, the next ones try the new and the old settings in turns.
  private boolean replacesRemovedCopy(ObservedMember member) {
    int attempt = attempt(member);
    return attempt == 1 || (attempt % 2 == 1 && needsRepair());
  }

  /// Whether the next successor gets the old settings if this one fails.
  public boolean precedesOldSettings(ObservedMember learner) {
    int attempt = attempt(learner);
    return attempt > 0 && attempt % 2 == 0 && needsRepair() && !provesNewSettings();
  }

  private boolean needsRepair() {
    List<ObservedMember> voters = s.spread().voters();
    int missing = s.desired().replicas() - voters.size();
    return missing == 1
        || isBetweenSizes()
        || (voters.size() > 1
            && missing > 1
            && voters.stream().allMatch(voter -> attempt(voter) < 1));
  }

  /// The size may have been raised since the removal. Then a repair ends at the next odd one.
  private boolean isBetweenSizes() {
    int voters = s.spread().voters().size();
    return voters % 2 == 0 && voters < s.desired().replicas();
  }

  /// Which successor of a removed degraded voter this is, counted from 1.
  private int attempt(ObservedMember member) {
    ClusterRecord.Replacement latest = s.clusterRecord().lastReplacement();
    return latest != null
            && latest.degradation() != null
            && (isBetweenSizes()
                || s.spread().voters().stream().noneMatch(voter -> s.wasReplaced(voter.name())))
        ? member.serial() - latest.degradation().firstSerial() + 1
        : 0;
  }

  /// Rule 3 for the first such successor. Later ones get the full time to start.
  public boolean givesUpSuccessor(ObservedMember learner) {
    return attempt(learner) == 1
        && !learner.seesLeader()
        && s.catchUp(learner).isEmpty()
        && learner.pod() instanceof PodState.Present pod
        && s.needsNewPod(learner, pod)
        && (s.isCrashLooping(learner)
            || learner.has(PodState.Problem.IMAGE)
            || (!learner.isReady() && !s.operationIsYoungerThan(OLD_SETTINGS_LIMIT)));
  }

  private boolean wakes() {
    return !s.clusterRecord().lastSeen().complete()
        && members().stream()
            .noneMatch(each -> each.answers() || isUnreachable(each) || failsWithNewSettings(each));
  }

  /// A successor is the canary even while it has no Pod.
  private boolean expectsSuccessor() {
    return s.clusterRecord().lastReplacement() != null
        && (s.spread().voters().size() < s.desired().replicas()
            || s.operation().filter(o -> o.type() == ChangeType.REPLACE_MEMBER).isPresent());
  }

  /// An outdated Pod that is down, or was cut off first, may be the canary of an earlier edit. A
  /// canary may also be between two Pods.
  private boolean mayBeCanary(ObservedMember other, ObservedMember waiting) {
    boolean hasPod = other.pod() instanceof PodState.Present;
    boolean getsPod = other.record().phase().votes() && DataSafety.hasData(other);
    boolean isDown = !other.answers() && (hasPod || waiting.pod() instanceof PodState.Present);
    boolean failedFirst = isUnreachable(other) && !isUnreachable(waiting);
    return s.operationIs(ChangeType.UPDATE_MEMBER, other.name())
        || hasNewSettings(other)
        || ((hasPod || getsPod) && (isDown || failedFirst));
  }

  /// Only a cluster with a quorum records this.
  private static boolean isUnreachable(ObservedMember member) {
    return member.record().phase() == MemberPhase.UNREACHABLE;
  }

  /// Rule 3, for a Pod that may be deleted. No outage is timed without a quorum.
  public boolean failsWithOldSettings(ObservedMember member, PodState.Present pod) {
    StoreMemberRecord.Outage outage = member.record().outage();
    return s.needsNewPod(member, pod)
        && s.objection(DataSafety.withoutPod(member, pod, "")).isEmpty()
        && (pod.problem() != PodState.Problem.NONE || s.isCrashLooping(member))
        && (member.answers() ? isStranded(member) : !pod.ready() && !awaitsNode(member))
        && (!s.hasQuorum() || (outage != null && isOverdue(outage.since())));
  }

  /// Whether nothing but its settings explains why a member has no leader. A voter that is down, or
  /// has only just returned, would explain it.
  private boolean isStranded(ObservedMember member) {
    return member.isCutOff()
        && (s.remediation(member).diagnosis().remedy() == MemberDiagnosis.Remedy.OWNER
            || (member.record().phase().votes()
                && s.spread().voters().stream()
                    .allMatch(voter ->
                        voter.isCutOff()
                            && DataSafety.pinsVolume(voter.pod())
                            && (hasNewSettings(voter) || voter.has(PodState.Problem.UNREADY)))));
  }

  /// Whether the member's node explains why it is down. But the edit may lead to other nodes, so
  /// drained voters follow it if they wait for each other or the quorum needs them. Every canary
  /// must run on another node by then.
  private boolean awaitsNode(ObservedMember member) {
    if (s.isDrained(member)) {
      List<ObservedMember> voters = s.spread().voters();
      int drained = (int) voters.stream().filter(s::isDrained).count();
      return !(s.hasQuorum() ? drained > 1 : s.spread().isFatal(drained))
          || voters.stream().anyMatch(voter -> hasNewSettings(voter) && !hasMoved(voter));
    }
    return isNodeDown(member)
        && members().stream()
            .anyMatch(
                other -> !other.answers() && !isNodeDown(other) && failsWithNewSettings(other));
  }

  /// No node is recorded without a quorum.
  private static boolean hasMoved(ObservedMember voter) {
    return voter.answers() && !voter.node().equals(voter.record().node());
  }

  /// Rule 3 for a Pod that a policy keeps rejecting. A quota may do so briefly, while it still
  /// counts the lost Pod.
  public boolean givesUpOldSettings(String name, Instant rejectedSince) {
    return isAwaitedBy(name)
        && s.observed().rejected().acceptsPod()
        && !isNodeDown(Objects.requireNonNull(s.member(name)))
        && isOverdue(rejectedSince);
  }

  private boolean isOverdue(Instant since) {
    return !s.observed().now().isBefore(since.plus(OLD_SETTINGS_LIMIT));
  }

  private boolean isNodeDown(ObservedMember member) {
    NodeView node = s.observed().nodes().get(member.node());
    return node != null && !node.ready();
  }

  private boolean hasNewSettings(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod && !s.isOutdated(member, pod);
  }

  private boolean failsWithNewSettings(ObservedMember member) {
    return member.pod() instanceof PodState.Present pod
        && !s.isOutdated(member, pod)
        && (pod.problem() != PodState.Problem.NONE || pod.restarts() > 0);
  }

  private List<ObservedMember> members() {
    return s.observed().members();
  }
}
