package io.kvorum.operator.model;

import io.kvorum.crds.ChangeType;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// The replacement of a healthy voter that would be better off elsewhere. Its successor joins
/// before it leaves.
///
/// @param why completes "replaces MEMBER because"
/// @param optional whether the spec is met without it. Such a move is given up if it meets an
///   obstacle, and is tried again later.

public record Move(ListedMember voter, String why, Spread.Avoided avoided, boolean optional) {
  /// How long a successor waits for a node of its own. An autoscaler adds one in less.
  public static final Duration NEW_NODE_LIMIT = Duration.ofMinutes(3);

  /// The time between a move that was given up and the next attempt.
  private static final Duration RETRY_INTERVAL = Duration.ofHours(1);

  /// The move that is due. Failures go first. So do rolling restarts, except that they may be
  /// waiting for a degraded or unready voter.
  static Optional<Move> of(Situation s) {
    // A webhook that is down for a moment must not cost a successor its copy of the data.
    boolean hasSuccessor =
        s.listedMembers().stream()
                .filter(each -> each.member() != null && DataSafety.pinsVolume(each.member().pod()))
                .count()
            > s.size();
    if (s.desired().replicas() == 0
        || s.healthyVoters() < s.voters().size()
        || !(s.observed().rejected().acceptsPod() || hasSuccessor)) {
      return Optional.empty();
    }
    List<ListedMember> own = s.ownVoters().stream().sorted(Comparator.comparing(s::leads)).toList();
    boolean mayTry = s.desired().failurePolicy().replaceAutomatically() && nextAttempt(s).isEmpty();
    if (awaitsRestart(s)) {
      return mayTry
          ? ofDegraded(s, own)
              .or(() -> ofUnready(s, own).filter(move -> move.holdsUpRollout(s)))
              .or(() -> ofMisplaced(s, own))
              .or(() -> ofClosed(s, own))
          : ofMisplaced(s, own);
    }
    return ofVolume(s, own)
        .or(() ->
            mayTry
                ? ofDegraded(s, own).or(() -> ofUnready(s, own)).or(() -> ofCrowded(s, own))
                : Optional.empty());
  }

  /// Where the Pod of a member that does not vote yet must not run.
  static Spread.Avoided avoidedBy(Situation s, ObservedMember joining) {
    return s.move()
        .map(Move::avoided)
        .or(() ->
            predecessor(s, joining)
                .filter(old ->
                    s.remediation(old).isDisplaced() && s.operationIsYoungerThan(NEW_NODE_LIMIT))
                .map(s.spread()::awayFromOthers))
        .orElse(Spread.Avoided.NOTHING);
  }

  /// The member whose place this one is to take, while that still exists.
  static Optional<ObservedMember> predecessor(Situation s, ObservedMember joining) {
    return s.replacement()
        .filter(_ -> s.changeIs(ChangeType.REPLACE_MEMBER, joining.name()))
        .map(running -> s.member(running.member()));
  }

  /// When moves are tried again, if the last one was given up a short while ago.
  public static Optional<Instant> nextAttempt(Situation s) {
    return Optional.ofNullable(s.clusterRecord().lastFailedMove())
        .filter(failed ->
            Duration.between(failed, s.observed().now()).abs().compareTo(RETRY_INTERVAL) < 0)
        .map(failed -> failed.plus(RETRY_INTERVAL));
  }

  private static boolean awaitsRestart(Situation s) {
    return s.change().filter(o -> o.type() == ChangeType.UPDATE_MEMBER).isPresent()
        || (s.ownVoters().stream()
                .map(Move::member)
                .anyMatch(member ->
                    member.pod() instanceof PodState.Present pod && s.isOutdated(member, pod))
            && isInWindow(s));
  }

  /// Whether members may be restarted now, or a move that began in a window is still under way.
  private static boolean isInWindow(Situation s) {
    List<MaintenanceWindow> windows = s.desired().maintenanceWindows();
    return s.mayRollOut()
        || s.change()
            .filter(o -> o.type() == ChangeType.REPLACE_MEMBER)
            .filter(o -> MaintenanceWindow.isOpen(windows, o.startedAt()))
            .isPresent()
        || s.spread().voters().stream()
            .anyMatch(voter ->
                s.changeIs(ChangeType.REMOVE_MEMBER, voter.name()) && s.isMisplaced(voter));
  }

  /// The move that takes the place of a restart, because the voter's next Pod could not run on its
  /// node.
  private static Optional<Move> ofMisplaced(Situation s, List<ListedMember> own) {
    boolean insists = s.change().isEmpty() || s.operationIsYoungerThan(NEW_NODE_LIMIT);
    return misplaced(s, own)
        .filter(listed -> s.mayNotFit(member(listed)))
        .findFirst()
        .map(listed ->
            new Move(
                listed,
                isKnownNotToFit(s, member(listed))
                    ? "its next Pod does not fit its node"
                    : "its next Pod may not fit its node",
                insists ? s.spread().ownNodeFor(member(listed)) : Spread.Avoided.NOTHING,
                false));
  }

  private static boolean isKnownNotToFit(Situation s, ObservedMember member) {
    NodeView node = s.observed().nodes().get(member.node());
    return node != null && !node.fits();
  }

  /// The move of a voter on a closed node, once a rollout waits for nothing else. It is not worth
  /// sharing a node, because its own may soon open again.
  private static Optional<Move> ofClosed(Situation s, List<ListedMember> own) {
    boolean restartsAnother =
        own.stream()
            .map(Move::member)
            .anyMatch(member ->
                member.pod() instanceof PodState.Present pod
                    && s.isOutdated(member, pod)
                    && !s.isMisplaced(member));
    if (restartsAnother || !s.desired().failurePolicy().replaceWhenNodeLost()) {
      return Optional.empty();
    }
    return misplaced(s, own)
        .findFirst()
        .map(listed ->
            new Move(
                listed,
                "its next Pod cannot start on its %s node".formatted(s.whyClosed(member(listed))),
                s.spread().ownNodeFor(member(listed)),
                true));
  }

  /// The misplaced voters that may be moved now. As with restarts, the next one waits until the
  /// others can serve, so settings that keep a Pod unready do not reach them all.
  private static Stream<ListedMember> misplaced(Situation s, List<ListedMember> own) {
    if (own.size() < s.size()
        || s.change().filter(o -> o.type() == ChangeType.UPDATE_MEMBER).isPresent()) {
      return Stream.empty();
    }
    boolean hasSuccessor = own.size() > s.size();
    return own.stream()
        .filter(listed -> s.isMisplaced(member(listed)))
        .filter(listed ->
            hasSuccessor
                || own.stream().allMatch(other -> other.equals(listed) || s.canServe(other)))
        .sorted(Comparator.comparing(listed -> !s.isBeingReplaced(listed.name())));
  }

  /// Whether the voter has the new settings, and another works with them.
  private boolean holdsUpRollout(Situation s) {
    return s.canary().hasNewSettings(member(voter)) && s.canary().provesNewSettings();
  }

  private static Optional<Move> ofVolume(Situation s, List<ListedMember> own) {
    return own.stream()
        .filter(listed -> member(listed).hasOutdatedVolume() && s.dataFits())
        .findFirst()
        .map(listed ->
            new Move(
                listed, "its volume does not match spec.storage", Spread.Avoided.NOTHING, false));
  }

  /// The move of a degraded voter. One that has begun continues: degradation is relative, so it
  /// seems to end when the successor loads the others, or is as slow.
  private static Optional<Move> ofDegraded(Situation s, List<ListedMember> own) {
    return Stream.concat(
            own.stream()
                .filter(s::isReplacedAsDegraded)
                .map(listed -> offItsNode(s, listed, s.replacement().orElseThrow().reason())),
            own.stream()
                .filter(listed -> listed.degraded() && s.remediation(member(listed)).isDue())
                .map(listed -> offItsNode(s, listed, s.diagnose(listed).why())))
        .findFirst();
  }

  private static Move offItsNode(Situation s, ListedMember listed, String why) {
    return new Move(listed, why, s.spread().freeNodeFor(member(listed)), true);
  }

  /// The move of the only voter that has a leader but stays unready. If several do, the cause is
  /// not their own. A successor does not count: it is not ready yet when it is promoted.
  private static Optional<Move> ofUnready(Situation s, List<ListedMember> own) {
    List<ListedMember> unready =
        own.stream()
            .filter(
                listed -> !listed.ready() && !s.changeIs(ChangeType.REPLACE_MEMBER, listed.name()))
            .toList();
    return unready.stream()
        .findFirst()
        .filter(listed ->
            unready.size() == 1
                && own.size() > 1
                && !listed.degraded()
                && !member(listed).isClosed()
                && s.catchUp(member(listed)).isEmpty()
                && member(listed).has(PodState.Problem.UNREADY))
        .map(listed -> new Move(listed, "it does not become ready", Spread.Avoided.NOTHING, true));
  }

  /// The move of a voter from the fullest zone or node, if there is a better place.
  private static Optional<Move> ofCrowded(Situation s, List<ListedMember> own) {
    if (own.size() != s.size() || !own.stream().allMatch(ListedMember::ready)) {
      return Optional.empty();
    }
    Spread spread = s.spread();
    return own.stream()
        .sorted(Comparator.comparing(Move::member, spread.fullestFirst()))
        .flatMap(listed ->
            spread.betterPlace(member(listed)).stream()
                .map(place ->
                    new Move(
                        listed,
                        spread.onNode(member(listed).node()) > 1
                            ? "it shares node " + member(listed).node()
                            : "zone " + listed.zone() + " has too many voters",
                        place,
                        true)))
        .findFirst();
  }

  private static ObservedMember member(ListedMember own) {
    return Objects.requireNonNull(own.member());
  }
}
