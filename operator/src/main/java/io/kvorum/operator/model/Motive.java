package io.kvorum.operator.model;

import io.kvorum.crds.ApiName;
import java.util.Objects;

/// Why a voter is moved. Earlier motives go first. A [Move] stores the name.
public enum Motive implements ApiName {
  VOLUME_DELETED,
  REQUESTED,
  OUTDATED_VOLUME,
  DEGRADED,
  UNREADY,
  /// The move takes the place of a restart, because the next Pod could not run on the node.
  MISPLACED,
  /// The same, but the node is only cordoned or tainted, and may soon open again.
  CLOSED_NODE,
  /// The voter is in the fullest zone or on the fullest node, and there is a better place.
  CROWDED;

  /// Whether the voter must leave, whatever else the cluster is doing.
  public boolean isUrgent() {
    return this == VOLUME_DELETED || this == REQUESTED;
  }

  /// Whether the spec is met without the move. It is then given up if it meets an obstacle, and is
  /// tried again later.
  public boolean isOptional() {
    return this == DEGRADED || this == UNREADY || this == CLOSED_NODE || this == CROWDED;
  }

  /// Whether the voter has this motive. A move ends early once it has not.
  public boolean appliesTo(Situation s, ListedMember voter) {
    ObservedMember member = Objects.requireNonNull(voter.member());
    DesiredState.FailurePolicy policy = s.desired().failurePolicy();
    if ((!isUrgent() && s.desired().replicas() == 0)
        || (isOptional() && !policy.replaceAutomatically())) {
      return false;
    }
    return switch (this) {
      case VOLUME_DELETED -> DataSafety.losesVolumeWithPod(member);
      case REQUESTED -> s.isToBeReplaced(voter);
      case OUTDATED_VOLUME -> member.hasOutdatedVolume() && s.dataFits();
      // Degradation is relative: it seems to end when the successor loads the others, or is slow.
      case DEGRADED ->
          s.isReplacedAsDegraded(voter) || (voter.degraded() && s.remediation(member).isDue());
      case UNREADY -> isOnlyUnreadyVoter(s, voter, member);
      case MISPLACED -> s.isMisplaced(member) && s.mayNotFit(member);
      case CLOSED_NODE -> s.isMisplaced(member) && policy.replaceWhenNodeLost();
      // A successor that votes has taken the better place.
      case CROWDED ->
          (s.successorVotes() && s.ownVoters().size() > s.size())
              ? s.spread().onNode(member.node()) > 1 || s.spread().inZone(member.zone()) > 1
              : s.spread().betterPlace(member).isPresent();
    };
  }

  /// If several voters are unready, the cause is not their own. A successor does not count: it is
  /// not ready yet when it is promoted.
  private static boolean isOnlyUnreadyVoter(
      Situation s, ListedMember voter, ObservedMember member) {
    return member.has(PodState.Problem.UNREADY)
        && !voter.ready()
        && !voter.degraded()
        && !member.isClosed()
        && s.catchUp(member).isEmpty()
        && s.ownVoters().size() > 1
        && s.ownVoters().stream()
            .allMatch(other -> other.equals(voter) || other.ready() || s.isSuccessor(other.name()));
  }

  /// Whether the move waits for a rolling restart. One goes first if the restart waits for it.
  public boolean yieldsToRestarts(Situation s, ObservedMember member) {
    return switch (this) {
      case OUTDATED_VOLUME, CROWDED -> true;
      case UNREADY -> !(s.canary().hasNewSettings(member) && s.canary().provesNewSettings());
      case VOLUME_DELETED, REQUESTED, DEGRADED, MISPLACED, CLOSED_NODE -> false;
    };
  }

  /// Completes "replaces MEMBER because".
  public String why(Situation s, ListedMember voter) {
    ObservedMember member = Objects.requireNonNull(voter.member());
    NodeView node = s.observed().nodes().get(member.node());
    return switch (this) {
      case VOLUME_DELETED -> "its volume is being deleted";
      case REQUESTED -> s.requester() + " requested its replacement";
      case OUTDATED_VOLUME -> "its volume does not match spec.storage";
      case DEGRADED ->
          s.replacementOf(voter.name())
              .filter(_ -> s.isReplacedAsDegraded(voter))
              .map(ClusterRecord.Replacement::reason)
              .orElseGet(() -> s.diagnose(voter).why());
      case UNREADY -> "it does not become ready";
      case MISPLACED ->
          node != null && !node.fits()
              ? "its next Pod does not fit its node"
              : "its next Pod may not fit its node";
      case CLOSED_NODE -> "its next Pod cannot start on its %s node".formatted(s.whyClosed(member));
      case CROWDED ->
          s.spread().onNode(member.node()) > 1
              ? "it shares node " + member.node()
              : "zone " + member.zone() + " has too many voters";
    };
  }

  /// Where the successor's Pod must not run. The other voters may have moved since the change
  /// began, so this is not recorded.
  Spread.Avoided avoided(Situation s, ObservedMember old) {
    Spread spread = s.spread();
    return switch (this) {
      case VOLUME_DELETED, REQUESTED, OUTDATED_VOLUME, UNREADY -> Spread.Avoided.NOTHING;
      case DEGRADED -> spread.freeNodeFor(old);
      case MISPLACED ->
          s.operationIsYoungerThan(Move.NEW_NODE_LIMIT)
              ? spread.ownNodeFor(old)
              : Spread.Avoided.NOTHING;
      case CLOSED_NODE -> spread.ownNodeFor(old);
      case CROWDED -> spread.betterPlace(old).orElseGet(() -> spread.ownNodeFor(old));
    };
  }
}
