package io.kvorum.operator.members;

import io.kvorum.operator.model.Change;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ClusterRecord.Replacement.Cause;
import io.kvorum.operator.model.DataSafety;
import io.kvorum.operator.model.ListedMember;
import io.kvorum.operator.model.Motive;
import io.kvorum.operator.model.Move;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// Begins a [Move], ends it early, and removes the old voter. In between, the successor joins like
/// any other member.
public final class MoveRules {

  /// A voter that has a motive to move.
  public record Candidate(ListedMember voter, Motive motive) {
    ObservedMember member() {
      return Objects.requireNonNull(voter.member());
    }

    /// Its replacement, if that begins now.
    ClusterRecord.Replacement replacement(Situation s) {
      Cause cause = motive == Motive.DEGRADED ? Cause.DEGRADATION : Cause.DISPLACEMENT;
      return new ClusterRecord.Replacement(
          voter.name(), s.observed().now(), motive.why(s, voter), cause, List.of());
    }
  }

  private MoveRules() {}

  /// All voters with a motive, in the order in which they are moved. The leader goes late.
  private static Stream<Candidate> candidates(Situation s) {
    Comparator<ListedMember> fullestFirst =
        Comparator.comparing(
            voter -> Objects.requireNonNull(voter.member()), s.spread().fullestFirst());
    List<ListedMember> own = s.ownVoters().stream().sorted(Comparator.comparing(s::leads)).toList();
    return Stream.of(Motive.values())
        .flatMap(motive ->
            (motive == Motive.CROWDED ? own.stream().sorted(fullestFirst) : own.stream())
                .filter(voter -> motive.appliesTo(s, voter))
                .map(voter -> new Candidate(voter, motive)));
  }

  /// The voters that are to leave now. Failures go first, and so do rolling restarts, unless they
  /// wait for the move.
  public static Stream<Candidate> due(Situation s) {
    return candidates(s).filter(candidate -> isDue(s, candidate));
  }

  private static boolean isDue(Situation s, Candidate next) {
    Motive motive = next.motive();
    if ((motive.isOptional() && Move.nextAttempt(s).isPresent()) || yieldsToRestarts(s, next)) {
      return false;
    }
    boolean rollsOut = s.mayRollOut() && s.change(Change.Restart.class).isEmpty();
    return switch (motive) {
      case VOLUME_DELETED -> next.voter().healthy();
      case REQUESTED, OUTDATED_VOLUME, DEGRADED, UNREADY -> true;
      case MISPLACED -> rollsOut;
      case CLOSED_NODE -> rollsOut && outdated(s).allMatch(s::isMisplaced);
      case CROWDED ->
          s.ownVoters().size() == s.size() && s.ownVoters().stream().allMatch(ListedMember::ready);
    };
  }

  private static boolean yieldsToRestarts(Situation s, Candidate move) {
    return move.motive().yieldsToRestarts(s, move.member())
        && (s.change(Change.Restart.class).isPresent()
            || (s.mayRollOut() && outdated(s).findAny().isPresent()));
  }

  private static Stream<ObservedMember> outdated(Situation s) {
    return s.spread().voters().stream()
        .filter(
            member -> member.pod() instanceof PodState.Present pod && s.isOutdated(member, pod));
  }

  /// Begins the first move that is due. It may take over the successor of a less urgent one, or any
  /// other member that is joining.
  public static Optional<Step> begin(Situation s) {
    Optional<String> learner = learner(s);
    if (s.ownVoters().size() != s.size()
        || s.learners().stream().map(ListedMember::name).anyMatch(s::isBeingRemoved)
        || (learner.isEmpty() && s.healthyVoters() < s.voters().size())) {
      return Optional.empty();
    }
    String successor =
        learner.or(() -> MembershipRules.newMember(s)).orElseGet(() -> MembershipRules.nextName(s));
    Optional<Motive> running = s.move().map(Move::motive);
    return due(s)
        .takeWhile(next -> running.filter(motive -> motive.compareTo(next.motive()) <= 0).isEmpty())
        .filter(next -> learner.isPresent() || !waitsForOthers(s, next))
        .filter(next -> obstacle(s, next, successor).isEmpty())
        .findFirst()
        .map(next -> begin(s, next, successor));
  }

  private static Step begin(Situation s, Candidate next, String successor) {
    ClusterRecord.Replacement old = next.replacement(s);
    return MembershipRules.beginWithNewMember(
        s,
        new Move(successor, old, next.motive()),
        "replaces %s because %s".formatted(old.member(), old.reason()));
  }

  /// The operator's learner; of several, the one that the running change adds.
  private static Optional<String> learner(Situation s) {
    return s.learners().stream()
        .filter(listed -> listed.member() != null)
        .map(ListedMember::name)
        .min(Comparator.comparing(name -> !s.joining().equals(Optional.of(name))));
  }

  /// As with restarts, the next voter gets new settings only when the others can serve. So settings
  /// that keep a Pod unready do not reach them all.
  private static boolean waitsForOthers(Situation s, Candidate next) {
    return (next.motive() == Motive.MISPLACED || next.motive() == Motive.CLOSED_NODE)
        && s.ownVoters().stream()
            .anyMatch(other -> !other.equals(next.voter()) && !s.canServe(other));
  }

  /// Gives a move of 0.1.0 its plan, or ends it if no voter has a motive any more.
  public static Stream<Step> completePlan(Situation s) {
    return s.change(Change.UnplannedMove.class).stream()
        .filter(_ -> s.listKnown())
        .map(Change::member)
        .map(successor ->
            candidates(s)
                .filter(each -> !each.voter().name().equals(successor))
                .findFirst()
                .map(old -> begin(s, old, successor))
                .orElseGet(() -> end(s, "no voter has to move any more")));
  }

  /// Ends the running move early. What it has added then leaves as any surplus member does, unless
  /// the next change needs it.
  public static Optional<Step> giveWay(Situation s) {
    return s.move()
        .flatMap(move ->
            obstacle(s, candidate(s, move), move.member())
                .map(why -> end(s, why))
                .or(() -> giveUp(s, move)));
  }

  private static Step end(Situation s, String why) {
    return new Step.UpdateClusterState(s.clusterRecord().finished(), "the move ends: " + why);
  }

  private static Candidate candidate(Situation s, Move move) {
    return new Candidate(s.voter(move.old().member()).orElseThrow(), move.motive());
  }

  /// What ends a move early, and keeps one from beginning.
  private static Optional<String> obstacle(Situation s, Candidate move, String successor) {
    ListedMember old = move.voter();
    ObservedMember next = s.member(successor);
    ListedMember listed = next == null ? null : s.listingOf(next);
    boolean votes = listed != null && !listed.entry().learner();
    if (s.ownVoters().size() != s.size() + (votes ? 1 : 0)) {
      return Optional.of("the cluster does not have its size");
    }
    if (!move.motive().appliesTo(s, old)) {
      return Optional.of(old.name() + " need not move any more");
    }
    if (s.ownVoters().stream()
        .anyMatch(voter -> !voter.equals(old) && ReplacementRules.due(s, voter))) {
      return Optional.of("another voter has failed");
    }
    if (listed != null && votes) {
      // A missed call is waited for, unless the quorum then depends on a voter that keeps crashing.
      boolean isRisky = s.spread().voters().stream().anyMatch(s::isCrashLooping);
      return Optional.of(successor + " is down")
          .filter(_ -> isDown(listed) || (isRisky && !listed.healthy()));
    }
    if (listed == null && next != null && !MembershipRules.isNew(s, successor)) {
      return Optional.of(successor + " can no longer join");
    }
    // A degraded voter has an outage while it is up.
    if (listed == null
        && s.voters().stream().anyMatch(voter -> isDown(voter) && !s.isReplacedAsDegraded(voter))) {
      return Optional.of("a voter is down");
    }
    // A webhook that is down for a moment must not cost a successor its copy of the data.
    if (!move.motive().isUrgent()
        && !s.observed().rejected().acceptsPod()
        && (next == null || !DataSafety.pinsVolume(next.pod()))) {
      return Optional.of("Kubernetes rejects the successor's Pod");
    }
    return Optional.of("members are to be restarted first")
        .filter(_ -> !s.hasLearnerUnderWay() && yieldsToRestarts(s, move));
  }

  /// One missed call records no outage.
  private static boolean isDown(ListedMember voter) {
    ObservedMember member = voter.member();
    return !voter.healthy() && (member == null || member.record().outage() != null);
  }

  /// Gives up an optional move whose successor is rejected, fits no node or does not start.
  private static Optional<Step> giveUp(Situation s, Move move) {
    ObservedMember next = s.member(move.member());
    if (!move.motive().isOptional() || next == null || next.seesLeader() || s.successorVotes()) {
      return Optional.empty();
    }
    boolean isRejected =
        s.observed().rejected().steps().keySet().stream()
            .anyMatch(step -> step instanceof Step.CreateVolume || step instanceof Step.CreatePod);
    boolean isLate =
        !MembershipRules.mayBeBusy(s, next)
            && !next.awaitsOrderedNode()
            && !s.operationIsYoungerThan(
                next.has(PodState.Problem.UNSCHEDULABLE)
                    ? Move.NEW_NODE_LIMIT
                    : MembershipRules.LEARNER_START_LIMIT);
    return isRejected || isLate
        ? Optional.of(
            new Step.UpdateClusterState(
                s.clusterRecord().withLastFailedMove(s.observed().now()).finished(),
                next.name() + " cannot start, so the move is tried again later"))
        : Optional.empty();
  }

  /// Removes the old voter once its successor votes, and while no other voter is away.
  public static Optional<Step> removePredecessor(Situation s) {
    return s.move()
        .filter(_ -> s.successorVotes())
        .map(move -> {
          Candidate old = candidate(s, move);
          return s.voters().stream()
              .filter(other -> !other.healthy() && !other.equals(old.voter()))
              .filter(other -> isAwaited(s, old, other))
              .findFirst()
              .map(other -> MembershipRules.awaitHealth(s, other))
              .orElseGet(() ->
                  MembershipRules.remove(
                      s, old.voter(), Optional.of(move.old()), move.old().reason()));
        });
  }

  /// Whether the removal waits for a voter that is away. It does not if the old voter is down or
  /// about to lose its data. Nor must the quorum depend on a degraded voter for long.
  private static boolean isAwaited(Situation s, Candidate old, ListedMember away) {
    ObservedMember member = away.member();
    boolean staysAway =
        member != null
            && (s.isDrained(member) || s.isSuspended(member) || s.remediation(member).needsOwner());
    return switch (old.motive()) {
      case VOLUME_DELETED -> false;
      case DEGRADED -> !staysAway && !ReplacementRules.due(s, old.voter());
      default -> !isDown(old.voter());
    };
  }
}
