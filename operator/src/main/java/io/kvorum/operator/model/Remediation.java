package io.kvorum.operator.model;

import io.kvorum.crds.Reason;
import io.kvorum.operator.model.MemberDiagnosis.Remedy;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Says whether and when a member that cannot do its work is replaced. The planner and the status
/// both use it, so they cannot differ.
public record Remediation(Situation s, ObservedMember member, MemberDiagnosis diagnosis) {
  /// The longest wait for a cordoned node if Nodes cannot be read. It is enough for a reboot. The
  /// node may also be gone, while the next drain waits for this member.
  private static final Duration UNSEEN_DRAIN_LIMIT = Duration.ofMinutes(15);

  /// How long a voter's new Pod asks for a node of its own. An autoscaler answers in less.
  private static final Duration OWN_NODE_LIMIT = Duration.ofSeconds(30);

  /// The time from which the operator replaces the member; empty if it does not plan to.
  ///
  /// `minTimeBetweenReplacements` applies because the load of one replacement can make other
  /// members look dead, but not a member that was down before it began. Nor does the quorum depend
  /// on a degraded voter for that long. The pause is only between two failures.
  public Optional<Instant> replacementTime() {
    StoreMemberRecord.Outage outage = member.record().outage();
    if (!diagnosis.remedy().replaces() || !mayBeReplaced()) {
      return Optional.empty();
    }
    if (diagnosis.dataIsLost()) {
      return Optional.of(outage == null ? now() : Collections.min(List.of(outage.since(), now())));
    }
    if (outage == null) {
      return Optional.empty();
    }
    DesiredState.FailurePolicy policy = s.desired().failurePolicy();
    boolean isDrained =
        (outage.drained() && !hasLostItsNodeForGood())
            || diagnosis.remedy() == Remedy.REPLACE_AFTER_DRAIN;
    Duration usualDelay =
        diagnosis.remedy() == Remedy.REPLACE_DAMAGED ? Duration.ZERO : policy.replaceAfter();
    Instant due = isDrained ? endOfDrain(outage) : outage.since().plus(usualDelay);
    if (member.awaitsOrderedNode() && !s.isBeingReplaced(member.name())) {
      due = Collections.max(List.of(due, outage.since().plus(PodState.Placement.ORDER_LIMIT)));
    }
    // A member that still votes is replaced by a move, which is never urgent.
    boolean moves = member.isDegraded() && member.seesLeader();
    if (moves) {
      due = Collections.max(List.of(due, Move.nextAttempt(s).orElse(due)));
    }
    ClusterRecord.Replacement latest = s.latestReplacement();
    if (latest == null
        || latest.cause() == ClusterRecord.Replacement.Cause.DISPLACEMENT
        || isDisplaced()
        || latest.member().equals(member.name())
        || s.ownVoters().stream().anyMatch(each -> each.healthy() && s.isReplacedAsDegraded(each))
        || (!moves && outage.since().isBefore(latest.at()))) {
      return Optional.of(due);
    }
    Instant earliest = latest.at().plus(policy.minTimeBetweenReplacements());
    return Optional.of(Collections.max(List.of(due, earliest)));
  }

  /// Until when a drained member waits for its node: for long, but only while that holds up nothing
  /// else.
  private Instant endOfDrain(StoreMemberRecord.Outage outage) {
    DesiredState.FailurePolicy policy = s.desired().failurePolicy();
    Instant earliest = outage.since().plus(policy.replaceAfter());
    Instant latest =
        outage
            .since()
            .plus(
                s.observed().nodes().isEmpty()
                    ? Collections.min(List.of(policy.replaceAfterDrain(), UNSEEN_DRAIN_LIMIT))
                    : policy.replaceAfterDrain());
    Instant needed =
        s.replacementOf(member.name())
            .map(ClusterRecord.Replacement::at)
            .orElseGet(() -> holdsUpDrain() || isPoolRetired() || holdsUpEdit() ? now() : latest);
    return Collections.max(List.of(earliest, Collections.min(List.of(needed, latest))));
  }

  /// Whether another voter runs on a cordoned node, and the disruption budget keeps it there.
  /// Without Nodes, any second cordoned node may be such a one.
  private boolean holdsUpDrain() {
    if (s.observed().nodes().isEmpty()) {
      return member.pod() instanceof PodState.Present pod && pod.placement().cordons() > 1;
    }
    return s.healthyVoters() <= Situation.quorum(s.voters().size())
        && s.spread().voters().stream().anyMatch(other -> other.isReady() && s.isCordoned(other));
  }

  /// Whether its node was already cordoned when another member lost its own. The last member of a
  /// pool holds up no further drain, but its node does not return either.
  private boolean isPoolRetired() {
    ClusterRecord.Replacement last = s.clusterRecord().lastReplacement();
    return last != null
        && last.cordonedNodes().contains(member.node())
        && now().isBefore(last.at().plus(s.desired().failurePolicy().replaceAfterDrain()));
  }

  /// Whether a member is to be added, restarted or moved. All of that needs healthy voters.
  private boolean holdsUpEdit() {
    boolean mayRestart = s.mayRollOut() && s.observed().rejected().acceptsPod();
    return s.ownVoters().size() < s.size()
        || s.ownVoters().stream().anyMatch(this::mustLeave)
        || s.spread().voters().stream()
            .filter(ObservedMember::seesLeader)
            .anyMatch(other ->
                (other.hasOutdatedVolume() && s.dataFits())
                    || (mayRestart
                        && other.pod() instanceof PodState.Present pod
                        && s.isOutdated(other, pod)));
  }

  private boolean mustLeave(ListedMember voter) {
    return Stream.of(Motive.values())
        .anyMatch(motive -> motive.isUrgent() && motive.appliesTo(s, voter));
  }

  /// For how much of its outage a voter does not join another on their node. If its Node was
  /// deleted, it may get its next Pod only late in the outage, and that must still ask for a node.
  Duration ownNodeLimit() {
    DesiredState.FailurePolicy policy = s.desired().failurePolicy();
    if (s.isDrained(member)) {
      return policy.replaceAfterDrain();
    }
    if (member.awaitsOrderedNode()) {
      return PodState.Placement.ORDER_LIMIT;
    }
    return hasLostItsNodeForGood()
        ? Collections.min(List.of(policy.replaceAfter(), Move.NEW_NODE_LIMIT))
        : OWN_NODE_LIMIT;
  }

  /// Whether the member is down only because its Pod has no place: its node is cordoned, deleted,
  /// or does not take the Pod. No load makes a member look like that.
  public boolean isDisplaced() {
    return diagnosis.reason() == Reason.NODE_CORDONED
        || diagnosis.reason() == Reason.UNSCHEDULABLE
        || (diagnosis.reason() == Reason.NODE_LOST && hasLostItsNodeForGood());
  }

  /// Whether the member's Node was deleted.
  public boolean hasLostItsNodeForGood() {
    return !member.node().isEmpty()
        && !s.observed().nodes().isEmpty()
        && !s.observed().nodes().containsKey(member.node());
  }

  public boolean isDue() {
    return replacementTime().filter(time -> !now().isBefore(time)).isPresent();
  }

  public boolean mayBeReplaced() {
    return s.desired().failurePolicy().replaceAutomatically()
        && !s.desired().paused()
        && !s.hibernates()
        && member.record().phase().votes()
        && s.hasQuorum();
  }

  /// Whether a voter without a leader keeps its Pod until it is replaced. With new settings it
  /// could not catch up either, and they would get the blame. Its own are not the cause if others
  /// work with them.
  public boolean keepsPod() {
    return member.answers()
        && !member.seesLeader()
        && mayBeReplaced()
        && s.ownVoters().stream().anyMatch(this::worksWithSamePod);
  }

  private boolean worksWithSamePod(ListedMember other) {
    return other.healthy()
        && other.member() != null
        && other.member().pod() instanceof PodState.Present theirs
        && member.pod() instanceof PodState.Present own
        && theirs.template().equals(own.template())
        && s.schemeOf(other.member()) == s.schemeOf(member);
  }

  /// Whether only the failure policy keeps the operator from replacing the member.
  public boolean isLeftToOwner() {
    return !s.desired().failurePolicy().replaceAutomatically()
        && member.record().phase().votes()
        && diagnosis.remedy().replaces();
  }

  /// Whether nothing gets better until a person acts. A drain ends without one.
  public boolean needsOwner() {
    boolean cannotStart =
        diagnosis.reason() == Reason.UNSCHEDULABLE || diagnosis.reason() == Reason.CANNOT_START;
    return diagnosis.remedy() == Remedy.OWNER
        || (isLeftToOwner() && diagnosis.remedy() != Remedy.REPLACE_AFTER_DRAIN)
        || (cannotStart && diagnosis.remedy().replaces() && !isHelpedByOperator());
  }

  /// Whether the operator has a way out if the member's Pod never starts: it replaces a voter, and
  /// gives up a move that it has begun by itself, or a member that it no longer needs. Nor is a
  /// successor needed yet while its drained predecessor may still return.
  public boolean isHelpedByOperator() {
    return member.record().phase().votes()
        ? mayBeReplaced() && s.hasProvenSettings(member)
        : s.move().filter(move -> move.motive().isOptional()).isPresent()
            || Move.predecessor(s, member).filter(this::mayReturn).isPresent()
            || (s.listKnown() && !s.lacksVoter() && !s.isCheckingPlacement(member));
  }

  private boolean mayReturn(ObservedMember predecessor) {
    StoreMemberRecord.Outage outage = predecessor.record().outage();
    return s.isDrained(predecessor)
        && outage != null
        && now().isBefore(outage.since().plus(s.desired().failurePolicy().replaceAfterDrain()));
  }

  /// What would help, and what the operator will do.
  public String next() {
    String advice = diagnosis.advice();
    if (isLeftToOwner()) {
      return advice
          + "; it is not replaced because spec.failurePolicy.mode is Manual"
          + (s.hasQuorum()
              ? "; to replace it, run " + s.naming().kubectl("kvorum replace", member.name())
              : "");
    }
    if (isDue()) {
      return "the operator is replacing it";
    }
    return advice
        + whyItIsAdded()
        + replacementTime()
            .map(time ->
                "; unless it returns, the operator replaces it at "
                    + time.truncatedTo(ChronoUnit.SECONDS))
            .orElse(
                diagnosis.remedy() == Remedy.WAIT && mayBeReplaced() && s.hasProvenSettings(member)
                    ? whenItCountsAsFailed()
                    : "");
  }

  /// Somebody who has expected a restart must learn why one more member needs room.
  private String whyItIsAdded() {
    if (diagnosis.reason() != Reason.UNSCHEDULABLE || member.record().phase().votes()) {
      return "";
    }
    return s.move()
        .map(Move::old)
        .map(old -> "; it is to replace %s because %s".formatted(old.member(), old.reason()))
        .orElse("");
  }

  private String whenItCountsAsFailed() {
    return switch (diagnosis.reason()) {
      case RESTARTING ->
          s.isCrashLooping(member)
              ? "; it is replaced unless it now runs for 10 minutes"
              : "; it counts as failed after %d restarts"
                  .formatted(s.desired().failurePolicy().crashLoopRestarts());
      case NO_LEADER, NOT_RESPONDING -> "; it counts as failed after 10 minutes";
      case STARTING, TERMINATING -> member.answers() ? "" : "; it counts as failed after 5 minutes";
      default -> "";
    };
  }

  private Instant now() {
    return s.observed().now();
  }
}
